// SPDX-License-Identifier: Apache-2.0
// Preloaded into a broker: measures the time between two epoll_wait calls of the thread "broker". The file that
// LOOP_ITERATIONS names holds counters: iterations of under 1, 2, 3 ... times 10 microseconds of CPU time.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>

enum { kBuckets = 8192, kBucketNs = 10000 };

static uint64_t* counters;
static int (*real_wait)(int, struct epoll_event*, int, int);

__attribute__((constructor)) static void start(void) {
  real_wait = dlsym(RTLD_NEXT, "epoll_wait");
  const int fd = open(getenv("LOOP_ITERATIONS"), O_RDWR);
  counters = mmap(NULL, kBuckets * sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (counters == MAP_FAILED) abort();
}

static int64_t cpu_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return now.tv_sec * 1000000000LL + now.tv_nsec;
}

int epoll_wait(int fd, struct epoll_event* events, int most, int timeout_ms) {
  static __thread char name[16];
  static __thread int64_t began_ns;
  if (name[0] == 0) prctl(PR_GET_NAME, name);
  if (strcmp(name, "broker") != 0) return real_wait(fd, events, most, timeout_ms);
  if (began_ns != 0) {
    const int64_t bucket = (cpu_ns() - began_ns) / kBucketNs;
    ++counters[bucket < kBuckets ? bucket : kBuckets - 1];
  }
  const int ready = real_wait(fd, events, most, timeout_ms);
  began_ns = cpu_ns();
  return ready;
}
