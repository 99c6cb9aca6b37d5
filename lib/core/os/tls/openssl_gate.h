/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each use of OpenSSL begins here, because the host may use OpenSSL too. Any thread; uses may nest.
 *
 * The queue of errors belongs to the thread. A use begins with an empty queue, as SSL_get_error()
 * requires, and ends with the errors that the host had there.
 *
 * If the host has used OpenSSL first, exit() frees OpenSSL's state while threads of the library
 * run. That cleanup waits for the uses in flight, and later uses are refused.
 */
#ifndef BLX_SYS_OPENSSL_GATE_H
#define BLX_SYS_OPENSSL_GATE_H

#include <stdbool.h>

/* False: OpenSSL is gone, and no function of it may be called, not even to free an object. Pass
 * the result to blx__openssl_leave(). */
bool blx__openssl_enter(void);
void blx__openssl_leave(const bool *is_entered);

/* Declares a variable with the result of blx__openssl_enter(), and leaves at the end of the scope.
 */
#define BLX__OPENSSL_ENTER(is_entered)                                                             \
	__attribute__((cleanup(blx__openssl_leave))) const bool is_entered = blx__openssl_enter()

/* Surround a wait for another thread within a callback of OpenSSL; that thread may be the one in
 * exit(). False: OpenSSL is gone. The use has ended then, and the callback must not return. */
void blx__openssl_pause(void);
bool blx__openssl_resume(void);

#endif
