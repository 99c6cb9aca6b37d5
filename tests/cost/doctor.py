#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Bounds the instructions and the heap that "status" takes for each service, and the instructions of "ls".

doctor.py BLIXARD SITE                 the test; SITE is the program of site.c
doctor.py BLIXARD SITE --times COUNT   CPU time and peak memory with COUNT services, as medians of five runs
doctor.py BLIXARD SITE --page PAGE     bounds the heap of the web page's routes; PAGE is the program of page.c

The records have the fields that the leader and the agents of real hosts write.
"""
import contextlib
import json
import math
import os
import re
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

BLIXARD, SITE = sys.argv[1:3]
COUNT = 2100  # three pages of the list
NODES = 100
COPIES = 5  # of a deployment


def node_of(i):
    return f'n{i % NODES}'


def time_of(i):
    return f'2026-01-31T12:{i // 1000 % 60:02}:{i % 60:02}.{i % 1000:03}Z'


def reported(i):
    node = node_of(i)
    return {'state': 'Running', 'wanted': 'Running', 'node': node, 'owner': node, 'timestamp': time_of(i),
            'epoch': 1000 + i, 'stop_agreed': 5000, 'gate_digest': 230254715457954 + i,
            'seen': 'Running', 'seen_node': node, 'seen_at': time_of(i + 1)}


def stopped(i):
    yield f'/:services/s{i:05}', {'state': 'Stopped', 'wanted': 'Stopped', 'timestamp': time_of(i),
                                  'unit': f's{i:05}.service', 'command': ['/bin/sleep', str(i)], 'memory': 16}


def running(i):
    for path, service in stopped(i):
        yield path, {**service, 'cpu': 10, **reported(i)}


def copy(i):
    deployment, port = f'd{i // COPIES:05}', 8000 + i // COPIES
    name = f'{deployment}.{i % COPIES + 1}'
    template = {'command': ['/usr/bin/python3', '-m', 'http.server', str(port)], 'memory': 16,
                'ports': {'http': port}, 'check': {'http': '/'}, 'env': {'MODE': 'production'}}
    if i % COPIES == 0:
        yield f'/:deployments/{deployment}', {'copies': COPIES, 'wanted': 'Running', 'versions': [
            {'version': 1, 'state': 'Complete', 'cause': 'Define', 'created_at': time_of(i), 'template': template}]}
    yield f'/:services/{name}', {
        **template, **reported(i), 'unit': f'{name}.service', 'shared': True, 'group': deployment,
        'readiness': 'Ready', 'constraints': [{'kind': 'node', 'values': [node_of(i)]}],
        'copy_of': deployment, 'copy_digest': 246901242179325 + port}


# The most instructions and bytes of heap. A tenth of that is the least, or something was not counted. Most of
# the heap is for pages of the list, and does not grow beyond COUNT.
KINDS = {'stopped service': (stopped, 36000, 500), 'running service': (running, 49000, 1200),
         'running copy': (copy, 71000, 1800)}


# The bound is for the whole command, of which the dynamic linker takes 12 million.
LS_COUNT = 300
LS_INSTRUCTIONS = 85_000_000


class Site:
    def __init__(self, member, folder):
        self.member, self.folder = member, folder

    def store(self, records=()):
        """Returns the member's CPU time so far."""
        for path, value in records:
            print(path, json.dumps(value, separators=(',', ':')), file=self.member.stdin)
        print(file=self.member.stdin, flush=True)
        return float(self.member.stdout.readline())

    def run(self, *words, tool=()):
        done = subprocess.run([*tool, BLIXARD, '--socket', self.folder / 'socket', '--timeout', '60s', *words],
                              capture_output=True, text=True, check=False)
        assert words == ('ls',) or 'no voter has the module' in done.stdout, done  # site.c has no scheduler
        return done


def records_of(make, count):
    for i in range(NODES):
        yield f'/:nodes/{node_of(i)}', {'status': 'Active', 'health': 'Healthy', 'cpu': 2000, 'memory': 24102,
                                        'lease': 10000, 'labels': {'service-address': f'192.0.2.{i + 1}'}}
    for i in range(count):
        for path, record in make(i):
            is_faulty = i == count - 2 and path.startswith('/:services/')
            yield path, {**record, 'secrets': {'password': 'absent'}} if is_faulty else record


@contextlib.contextmanager
def site_with(make, count):
    with tempfile.TemporaryDirectory(prefix='blixard-cost.') as folder, \
            subprocess.Popen([SITE, f'{folder}/data', f'{folder}/socket'], stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, text=True) as member:
        site = Site(member, Path(folder))
        site.store(records_of(make, count))
        if count > 0:
            check_status(json.loads(site.run('status', '-o', 'json').stdout), make, count)
        yield site


def check_status(status, make, count):
    assert status['services']['defined'] == count, status
    assert status['services']['running'] == (0 if make is stopped else count), status
    faulty = list(make(count - 2))[-1][0].split('/')[-1]
    checks = 'input', 'restart-pending', 'endpoints', 'constraint', 'definition', 'service', 'unseen'
    found = [finding['text'] for finding in status['findings'] if finding['check'] in checks]
    assert found == [f'the service {faulty} cannot start or fail over: there is no secret absent'], found[:5]


def peak_heap(site):
    site.run('status', tool=['valgrind', '--tool=massif', '--depth=1', f'--massif-out-file={site.folder}/heap'])
    return max(map(int, re.findall(r'mem_heap_B=(\d+)', (site.folder / 'heap').read_text())))


def count_instructions(site, verb):
    """Returns them, and the output."""
    done = site.run(verb, tool=['valgrind', '--tool=cachegrind', '--cache-sim=no', '--cachegrind-out-file=/dev/null'])
    return int(re.search(r'I\s+refs:\s+([\d,]+)', done.stderr)[1].replace(',', '')), done.stdout


def count_costs(make, count, heap_bound=math.inf):
    """A page that arrives in two reads takes a further buffer of 256 KiB. That depends on the scheduler, not on the
    count, so a peak above the bound is measured again."""
    with site_with(make, count) as site:
        instructions, printed = count_instructions(site, 'status')
        assert f'{count} defined' in printed or count == 0, printed
        heaps = [peak_heap(site)]
        while heaps[-1] > heap_bound and len(heaps) < 5:
            heaps.append(peak_heap(site))
        return instructions, min(heaps)


def check_ls():
    with site_with(running, LS_COUNT) as site:
        instructions, printed = count_instructions(site, 'ls')
    assert printed.count(' 1/1 ') == LS_COUNT, printed
    print(f'{instructions} instructions for "ls" with {LS_COUNT} services; at most {LS_INSTRUCTIONS}')
    return instructions > LS_INSTRUCTIONS


def check_bounds():
    # Valgrind counts each byte of a "rep stosb" or "rep movsb", which only some CPUs use.
    os.environ['GLIBC_TUNABLES'] = ':'.join(f'glibc.cpu.x86_rep_{op}_threshold=1000000' for op in ('stosb', 'movsb'))
    empty = count_costs(stopped, 0)
    failed = check_ls()
    for kind, (make, *bounds) in KINDS.items():
        costs = count_costs(make, COUNT, empty[1] + bounds[1] * COUNT)
        for what, most, low, high in zip(('instructions', 'bytes of heap'), bounds, empty, costs, strict=True):
            cost = (high - low) / COUNT
            failed |= not most / 10 <= cost <= most
            print(f'{cost:.0f} {what} for each {kind}; at most {most}')
    return failed


def job(number, state):
    return f'/:jobs/j{number:05}', {'last_run': 3, 'runs': [
        {'number': run, 'state': state, 'cause': 'Operator', 'node': node_of(run), 'started_at': time_of(run),
         'ended_at': time_of(run + 1)} for run in (1, 2, 3)]}


def mixed(i):
    """Half are copies. For each deployment there is a job."""
    yield from running(i) if i // COPIES % 2 else copy(i)
    if i % (2 * COPIES) == 0:
        yield job(i // (2 * COPIES), 'Succeeded')


def is_board(answer, count):
    _, members, nodes, _, services, _ = (panel['rows'] for panel in answer['panels'])
    return ([row[4]['text'][-2:] for row in services] == [' h'] * 20 and members[0][7]['text'] == str(count // NODES)
            and nodes[0][4]['part'] == count // NODES * 16 / 24102)


# A check of each answer.
ROUTES = {
    'list kind services offset 1000': lambda answer, count: answer['total'] == count and len(answer['rows']) == 50,
    'list kind services search s0002': lambda answer, _: answer['matched'] == 5,
    'list kind deployments offset 100': lambda answer, count: answer['total'] == count // 10 and
    (answer['rows'][0]['name'], answer['rows'][0]['ready']) == ('d00200', COPIES),
    'list kind deployments search verdict:Ready': lambda answer, count: answer['matched'] == count // 10,
    'list kind jobs search state:Succeeded': lambda answer, count: answer['matched'] == count // 10,
    'placement kind services name s00005': lambda answer, _: [one['fits'] for one in answer] == [True] * NODES,
    'board': is_board,
}

# The most bytes of heap for each further service. The board needs up to 12 for each port, and the other routes none.
ROUTE_BYTES = 15
# This route holds its 50 rows while it reads on. Only the larger site has further pages of copies, which are long.
LOOSER = {'list kind services offset 1000': 30}


def ask_page(site, program, route):
    heap, answer = subprocess.run([program, f'unix:{site.folder}/socket', *route.split()],
                                  stdout=subprocess.PIPE, text=True, check=True).stdout.split('\n', 1)
    return int(heap), json.loads(answer)


def heap_of(site, program, route, count):
    heap, answer = ask_page(site, program, route)
    assert ROUTES[route](answer, count), (route, str(answer)[:4000])
    assert heap > 256 * 1024, f'{heap} bytes are less than the buffer for reads, so something was not counted'
    return heap


def troubles():
    """Yields records with problems, most of which only the comparison with a healthy service shows."""
    def service(name, i, **fields):
        return f'/:services/{name}', {**next(running(i))[1], 'unit': f'{name}.service', **fields}

    def unready(i):
        path, record = list(copy(i))[-1]
        return path, {**record, 'readiness': 'NotReady'}

    yield unready(11)
    yield from map(unready, range(510, 515))  # at the end of a page
    yield service('rival', 20, ports={'http': 8004})
    yield service('S00205', 1, ports={'http': 1})
    yield service('a-db', 1, colocation='pair')
    yield service('z-db', 2, colocation='pair')
    yield service('follower', 3, constraints=[{'kind': 'together-with', 'values': ['s02005', 'absent']}])
    yield service('stuck', 5, constraints=[{'kind': 'node', 'values': ['n5', 'n6']},
                                           {'kind': 'apart-from', 'values': ['s00006']}])
    yield service('hidden', 4, owner='lone', node='lone', seen_node='lone', ports={'http': 1})
    yield '/:nodes/lone', {'status': 'Active', 'health': 'Healthy', 'lease': 10000}
    yield '/:nodes/n7', {'status': 'Draining', 'draining': True, 'health': 'Healthy', 'lease': 10000,
                         'timestamp': time_of(0), 'labels': {'service-address': '192.0.2.8'}}
    yield '/:units/n5', {'unchecked': ['s01005']}
    yield '/:vms/guest', {'storage': {'node': 'n1', 'tie': 'it has a disk there'}}
    yield '/:vms/a-guest', {}
    yield job(7, 'TimedOut')


def check_problems(site, program):
    """The board keeps few services, and must still find what the doctor finds among all."""
    def of_site(texts):
        """The load of the member varies, and only the doctor asks the hosts."""
        return [re.sub(r'\d+ s\b', 'N s', text) for text in texts if not re.search('disk of|requests|no key', text)]

    site.store(troubles())
    findings = json.loads(site.run('status', '-o', 'json').stdout)['findings']
    cells = [row[1] for row in ask_page(site, program, 'board')[1]['panels'][0]['rows']]
    texts = of_site(finding['text'] for finding in findings)
    assert of_site(cell['text'] for cell in cells) == texts, (cells, texts)
    for words in ('d00002.2 is not ready', 'd00102 does not serve', 'both declare port 8004', 'differ only in case',
                  'pair is split', 'together with absent', 'hidden is ready, but', 'the drain of n7', 'check of the '
                  'service s01005', 'guest cannot leave', 'j00007 is TimedOut', 'no secret absent',
                  'stuck cannot fail over from n5'):
        assert any(words in text for text in texts), (words, texts)
    links = {name: kind for cell in cells for name, kind in cell['links'].items()}
    assert links.items() >= {'d00102': 'deployments', 'd00002.2': 'services', 'j00007': 'jobs', 'n7': 'nodes',
                             'guest': 'vms'}.items(), links


def check_page(program):
    counts = COUNT, 4 * COUNT
    heaps = []
    for count in counts:
        with site_with(mixed, count) as site:
            heaps.append([heap_of(site, program, route, count) for route in ROUTES])
            if count == COUNT:
                check_problems(site, program)
    failed = False
    for route, low, high in zip(ROUTES, *heaps, strict=True):
        cost = (high - low) / (counts[1] - counts[0])
        most = LOOSER.get(route, ROUTE_BYTES)
        failed |= cost > most
        print(f'{route}: {low} and {high} bytes of heap, {cost:.0f} for each further service; at most {most}')
    return failed


def time_once(site, verb):
    before = site.store()
    seconds, kib = site.run(verb, tool=[SITE, '--']).stdout.split()[-2:]
    return float(seconds), int(kib) * 1024 / 1e6, site.store() - before


def print_times(count):
    for kind, (make, *_) in KINDS.items():
        with site_with(make, count) as site:
            for verb in 'status', 'doctor':
                runs = [time_once(site, verb) for _ in range(5)]
                seconds, mb, member = map(statistics.median, zip(*runs, strict=True))
                print(f'{count} x {kind}: {verb} {seconds:.3f} s and {mb:.1f} MB; the member {member:.3f} s')


if __name__ == '__main__':
    os.environ.pop('MALLOC_PERTURB_', None)  # filling memory would be counted
    if sys.argv[3:4] == ['--page']:
        sys.exit(check_page(sys.argv[4]))
    sys.exit(print_times(int(sys.argv[4])) if sys.argv[3:4] == ['--times'] else check_bounds())
