/* SPDX-License-Identifier: Apache-2.0 */
/* Probes of servers on loopback, which each test plays itself. */
#include "workload/host/check/prober.h"

#include "support/test.h"

#include <errno.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LONG_MS  60000
#define SHORT_MS 50

static struct blx__prober *prober;
static struct blx__probe_request request;
static struct blx__probe_result result;
static int v4 = -1;
static int published = -1; /* at 127.0.0.2 */
static int v6 = -1;        /* stays -1 on a host without IPv6 */

/* Takes the port on both addresses, so that no probe can reach another program. */
static void begin(void)
{
	struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
	struct sockaddr_in four = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t len = sizeof four;

	(void)signal(SIGPIPE, SIG_IGN);
	do {
		(void)close(v4);
		(void)close(v6);
		four.sin_port = 0;
		v4 = socket(AF_INET, SOCK_STREAM, 0);
		cr_assert(v4 >= 0);
		cr_assert_eq(bind(v4, (struct sockaddr *)&four, sizeof four), 0);
		cr_assert_eq(getsockname(v4, (struct sockaddr *)&four, &len), 0);
		six.sin6_port = four.sin_port;
		v6 = socket(AF_INET6, SOCK_STREAM, 0);
		if (v6 >= 0 && bind(v6, (struct sockaddr *)&six, sizeof six) == 0) {
			break;
		}
		six.sin6_port = v6 >= 0 && errno == EADDRINUSE ? six.sin6_port : 0;
		(void)close(v6);
		v6 = -1;
	} while (six.sin6_port != 0);
	request = (struct blx__probe_request){.port = ntohs(four.sin_port), .timeout_ms = LONG_MS};
	prober = blx__prober_create("a-name:7000");
	cr_assert_not_null(prober);
}

static void end(void)
{
	blx__prober_destroy(prober);
	(void)close(published);
	(void)close(v4);
	(void)close(v6);
}

TestSuite(prober, .init = begin, .fini = end);

static enum blx__probe_outcome await(struct blx__probe *probe)
{
	cr_assert_not_null(probe);
	while (blx__probe_result(probe) == NULL) {
		(void)poll(NULL, 0, 1);
	}
	result = *blx__probe_result(probe);
	request.memory = result.memory;
	blx__probe_release(probe);
	return result.outcome;
}

static enum blx__probe_outcome probe_unanswered(void)
{
	return await(blx__probe_begin(prober, &request));
}

static enum blx__probe_outcome probe_answered(
	int listener, const char *answer, char ret_asked[1024])
{
	struct blx__probe *probe;
	int fd;

	memset(ret_asked, 0, 1024);
	cr_assert_eq(listen(listener, 8), 0);
	probe = blx__probe_begin(prober, &request);
	fd = accept(listener, NULL, NULL);
	cr_assert_geq(read(fd, ret_asked, 1023), 0);
	(void)dprintf(fd, "%s", answer);
	(void)close(fd);
	return await(probe);
}

/* Makes 127.0.0.2 the node's address. The probed port is the second that the service declares. */
static void publish(void)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
		.sin_port = htons(request.port),
		.sin_addr = {htonl(INADDR_LOOPBACK + 1)}};

	published = socket(AF_INET, SOCK_STREAM, 0);
	cr_assert(published >= 0);
	cr_assert_eq(bind(published, (struct sockaddr *)&address, sizeof address), 0);
	(void)snprintf(request.address, sizeof request.address, "127.0.0.2");
	request.ports_count = 2;
	request.ports[1] = request.port;
}

Test(prober, the_published_address_comes_first)
{
	char asked[1024];

	publish();
	cr_assert_eq(listen(v4, 8), 0);
	cr_assert_eq(probe_answered(published, "", asked), BLX__PROBE_PASSED);
	cr_assert(!result.loopback_only && result.unreachable_ports == 0);
	cr_assert_eq(poll(&(struct pollfd){.fd = v4, .events = POLLIN}, 1, 0), 0);
}

Test(prober, a_server_on_loopback_passes_but_its_port_is_unreachable)
{
	publish();
	cr_assert_eq(listen(v4, 8), 0);
	request.timeout_ms = SHORT_MS;
	cr_assert_eq(probe_unanswered(), BLX__PROBE_PASSED);
	cr_assert(result.loopback_only && result.unreachable_ports == 2);

	cr_assert_eq(listen(published, 8), 0);
	cr_assert_eq(probe_unanswered(), BLX__PROBE_PASSED);
	cr_assert(!result.loopback_only && result.unreachable_ports == 0);
}

Test(prober, a_check_that_asks_for_loopback_gets_no_warning)
{
	char asked[1024];

	publish();
	request.place = BLX__PROBE_AT_LOOPBACK;
	cr_assert_eq(listen(published, 8), 0);
	cr_assert_eq(probe_unanswered(), BLX__PROBE_FAILED);
	cr_assert_eq(probe_answered(v4, "", asked), BLX__PROBE_PASSED);
	cr_assert(!result.loopback_only && result.unreachable_ports == 0);
}

Test(prober, a_floating_address_has_no_fallback)
{
	publish();
	request.place = BLX__PROBE_AT_FLOATING;
	cr_assert_eq(listen(v4, 8), 0);
	cr_assert_eq(probe_unanswered(), BLX__PROBE_FAILED);
}

Test(prober, a_wildcard_is_no_published_address)
{
	char asked[1024];

	(void)snprintf(request.address, sizeof request.address, "0.0.0.0");
	cr_assert_eq(probe_answered(v6 >= 0 ? v6 : v4, "", asked), BLX__PROBE_PASSED);
	cr_assert_not(result.loopback_only);
}

/* A link-local address without an interface can be neither bound nor reached, on any host. */
Test(prober, a_member_behind_nat_keeps_its_ports)
{
	char asked[1024];

	blx__prober_destroy(prober);
	prober = blx__prober_create("[fe80::1]:7000");
	publish();
	(void)snprintf(request.address, sizeof request.address, "fe80::1");
	cr_assert_eq(probe_answered(v4, "", asked), BLX__PROBE_PASSED);
	cr_assert(!result.loopback_only && result.unreachable_ports == 0);
}

/* The resolver takes this for 127.0.0.2 without asking a server. */
Test(prober, an_address_that_is_a_name_is_resolved)
{
	publish();
	(void)snprintf(request.address, sizeof request.address, "127.2");
	cr_assert_eq(listen(published, 8), 0);
	request.timeout_ms = SHORT_MS;
	while (probe_unanswered() != BLX__PROBE_PASSED) { /* until the lookup has ended */
	}
	cr_assert_not(result.loopback_only);
}

Test(prober, a_port_without_a_listener_fails)
{
	cr_assert_eq(probe_unanswered(), BLX__PROBE_FAILED);
	cr_assert_not_null(strstr(result.text, "connection refused"), "%s", result.text);
}

Test(prober, a_server_that_never_reacts_passes_by_its_connection)
{
	cr_assert_eq(listen(v4, 8), 0);
	request.timeout_ms = SHORT_MS;
	cr_assert_eq(probe_unanswered(), BLX__PROBE_PASSED);
	cr_assert_eq(probe_unanswered(), BLX__PROBE_PASSED);
}

Test(prober, a_server_that_has_reacted_fails_when_it_hangs)
{
	char asked[1024];

	cr_assert_eq(probe_answered(v4, "", asked), BLX__PROBE_PASSED);
	cr_assert_str_eq(asked, "");
	request.timeout_ms = SHORT_MS;
	cr_assert_eq(probe_unanswered(), BLX__PROBE_FAILED);
	cr_assert_not_null(strstr(result.text, "no answer within 50 ms"), "%s", result.text);
}

Test(prober, a_server_is_found_on_either_loopback_address)
{
	char asked[1024];

	cr_assert_eq(probe_answered(v6 >= 0 ? v6 : v4, "hello\n", asked), BLX__PROBE_PASSED);
	cr_assert_not(result.loopback_only, "no address is published");
}

Test(prober, more_probes_than_run_at_once_all_end)
{
	struct blx__probe *probes[BLX__PROBES_MAX + 20];

	cr_assert_eq(listen(v4, 1024), 0);
	request.timeout_ms = SHORT_MS;
	request.memory.has_reacted = true;
	for (size_t i = 0; i < sizeof probes / sizeof probes[0]; i++) {
		probes[i] = blx__probe_begin(prober, &request);
	}
	for (size_t i = 0; i < sizeof probes / sizeof probes[0]; i++) {
		cr_assert_eq(await(probes[i]), BLX__PROBE_FAILED);
	}
}

Test(prober, a_probe_may_be_released_in_flight_or_after_the_prober)
{
	struct blx__probe *kept;

	cr_assert_eq(listen(v4, 8), 0);
	blx__probe_release(blx__probe_begin(prober, &request));
	kept = blx__probe_begin(prober, &request);
	blx__prober_destroy(prober);
	prober = NULL;
	cr_assert(blx__probe_result(kept) == NULL ||
		  blx__probe_result(kept)->outcome == BLX__PROBE_LOST);
	blx__probe_release(kept);
}

#if HAS_CURL

Test(prober, the_status_decides_and_no_redirect_elsewhere_is_followed)
{
	static const struct {
		const char *answer;
		enum blx__probe_outcome outcome;
		const char *text;
	} rows[] = {{"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi", BLX__PROBE_PASSED, "200"},
		{"HTTP/1.0 204 Fine\r\n\r\n", BLX__PROBE_PASSED, "204"},
		{"HTTP/1.1 302 There\r\nLocation: http://other.invalid/\r\n\r\n", BLX__PROBE_PASSED,
			"302"},
		{"HTTP/1.1 404 No\r\n\r\n", BLX__PROBE_FAILED, "status 404"},
		{"HTTP/1.1 503 No\r\n\r\n", BLX__PROBE_FAILED, "status 503"},
		{"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhi", BLX__PROBE_FAILED, "GET /a"},
		{"-ERR unknown command\r\n", BLX__PROBE_FAILED, "GET /a"},
		{"", BLX__PROBE_FAILED, "GET /a"}};
	char asked[1024];

	request.kind = BLX__PROBE_HTTP;
	(void)snprintf(request.path, sizeof request.path, "/a/../b?c=d");
	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		cr_assert_eq(probe_answered(v4, rows[i].answer, asked), rows[i].outcome, "%s: %s",
			rows[i].answer, result.text);
		cr_assert_not_null(strstr(result.text, rows[i].text), "%s", result.text);
		cr_assert_eq(strstr(asked, "GET /a/../b?c=d HTTP/1.1\r\n"), asked, "%s", asked);
	}
	request.timeout_ms = SHORT_MS;
	cr_assert_eq(probe_unanswered(), BLX__PROBE_FAILED);
}

#define OK         "HTTP/1.1 200 OK\r\n\r\n"
#define STATUS(n)  "HTTP/1.1 " #n " No\r\n\r\n"
#define MOVED(url) "HTTP/1.1 301 There\r\nLocation: " url "\r\n\r\n"

/* Answers one request, and returns it until the next call. */
static const char *serve(int listener, const char *answer)
{
	static char asked[1024];
	int fd = accept(listener, NULL, NULL);

	memset(asked, 0, sizeof asked);
	cr_assert_gt(read(fd, asked, sizeof asked - 1), 0);
	(void)dprintf(fd, "%s", answer);
	(void)close(fd);
	return asked;
}

static struct blx__probe *begin_get(void)
{
	request.kind = BLX__PROBE_HTTP;
	(void)snprintf(request.path, sizeof request.path, "/a/b");
	cr_assert_eq(listen(v4, 8), 0);
	return blx__probe_begin(prober, &request);
}

Test(prober, the_target_of_a_local_redirect_decides)
{
	static const struct {
		const char *answer;
		enum blx__probe_outcome outcome;
		bool is_alive;
	} rows[] = {{OK, BLX__PROBE_PASSED, true}, {STATUS(401), BLX__PROBE_PASSED, true},
		{STATUS(404), BLX__PROBE_FAILED, true}, {STATUS(503), BLX__PROBE_FAILED, false}};

	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		struct blx__probe *probe = begin_get();

		(void)serve(v4, MOVED("c?d"));
		cr_assert_not_null(strstr(serve(v4, rows[i].answer), "GET /a/c?d HTTP/1.1"));
		cr_assert_eq(await(probe), rows[i].outcome, "%s", result.text);
		cr_assert_eq(result.is_alive, rows[i].is_alive, "%s", result.text);
		cr_assert(result.has_answered);
	}
	cr_assert_not_null(
		strstr(result.text, "redirected to /a/c?d: status 503"), "%s", result.text);
}

Test(prober, a_loop_of_redirects_ends)
{
	struct blx__probe *probe = begin_get();

	for (int i = 0; i <= BLX__PROBE_REDIRECTS_MAX; i++) {
		(void)serve(v4, MOVED("/a/b"));
	}
	cr_assert_eq(await(probe), BLX__PROBE_FAILED);
	cr_assert_not_null(strstr(result.text, "too many redirects"), "%s", result.text);
}

Test(prober, the_headers_go_with_each_request)
{
	static const char headers[] = "Host\0shop.invalid\0X-Probe\0a b";
	struct blx__probe *probe;
	const char *asked;

	memcpy(request.headers, headers, sizeof headers);
	probe = begin_get();
	cr_assert_not_null(
		strstr(serve(v4, MOVED("http://shop.invalid/c")), "\r\nHost: shop.invalid\r\n"));
	asked = serve(v4, OK);
	cr_assert(strstr(asked, "GET /c ") && strstr(asked, "\r\nX-Probe: a b\r\n"), "%s", asked);
	cr_assert_eq(await(probe), BLX__PROBE_PASSED, "%s", result.text);
}

Test(prober, a_path_that_only_loopback_may_get_leaves_the_port_reachable)
{
	struct blx__probe *probe;

	publish();
	cr_assert_eq(listen(published, 8), 0);
	probe = begin_get();
	(void)serve(published, STATUS(403));
	(void)serve(v4, OK);
	cr_assert_eq(await(probe), BLX__PROBE_PASSED, "%s", result.text);
	cr_assert(result.loopback_only && result.unreachable_ports == 0);

	probe = begin_get();
	(void)serve(published, STATUS(503));
	cr_assert_eq(await(probe), BLX__PROBE_FAILED, "an error of the server is final");
}

Test(prober, a_body_without_an_end_is_cut_off)
{
	static const char zeros[4096];
	struct blx__probe *probe;
	int fd;

	request.kind = BLX__PROBE_HTTP;
	request.path[0] = '/';
	cr_assert_eq(listen(v4, 8), 0);
	probe = blx__probe_begin(prober, &request);
	fd = accept(v4, NULL, NULL);
	(void)dprintf(fd, "HTTP/1.1 200 OK\r\n\r\n");
	while (write(fd, zeros, sizeof zeros) > 0) {
	}
	(void)close(fd);
	cr_assert_eq(await(probe), BLX__PROBE_PASSED, "%s", result.text);
}

static SSL_CTX *make_server(void)
{
	SSL_CTX *server = SSL_CTX_new(TLS_server_method());
	EVP_PKEY *key = EVP_EC_gen("P-256");
	X509 *certificate = X509_new();

	(void)X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
	(void)X509_gmtime_adj(X509_getm_notAfter(certificate), 60);
	cr_assert(X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
			  (const unsigned char *)"web", -1, -1, 0) &&
		  X509_set_issuer_name(certificate, X509_get_subject_name(certificate)) &&
		  X509_set_pubkey(certificate, key) && X509_sign(certificate, key, EVP_sha256()) &&
		  SSL_CTX_use_certificate(server, certificate) &&
		  SSL_CTX_use_PrivateKey(server, key));
	X509_free(certificate);
	EVP_PKEY_free(key);
	return server;
}

Test(prober, https_takes_any_certificate_and_names_the_host)
{
	static const char headers[] = "host\0shop.invalid:8443";
	static const char answer[] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
	SSL_CTX *server = make_server();
	SSL *tls = SSL_new(server);
	struct blx__probe *probe;
	char asked[1024] = "";
	int fd;

	request.kind = BLX__PROBE_HTTPS;
	memcpy(request.headers, headers, sizeof headers);
	request.path[0] = '/';
	cr_assert_eq(listen(v4, 8), 0);
	probe = blx__probe_begin(prober, &request);
	fd = accept(v4, NULL, NULL);
	cr_assert(SSL_set_fd(tls, fd) && SSL_accept(tls) == 1);
	cr_assert_gt(SSL_read(tls, asked, sizeof asked - 1), 0);
	cr_assert_gt(SSL_write(tls, answer, sizeof answer - 1), 0);
	cr_assert_eq(await(probe), BLX__PROBE_PASSED, "%s", result.text);
	cr_assert_eq(strstr(asked, "GET / HTTP/1.1"), asked);
	cr_assert_str_eq(SSL_get_servername(tls, TLSEXT_NAMETYPE_host_name), "shop.invalid");
	SSL_free(tls);
	SSL_CTX_free(server);
	(void)close(fd);
}

#else

Test(prober, http_is_impossible_without_libcurl)
{
	request.kind = BLX__PROBE_HTTP;
	cr_assert_eq(probe_unanswered(), BLX__PROBE_IMPOSSIBLE);
}

#endif
