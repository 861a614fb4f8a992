/*
 * Preloaded into the product. Appends each change of the files below $CRASH_ROOT to $CRASH_TRACE; recording.ts reads it.
 * A lock spans each change and its record, so the trace has the true order of all threads and processes.
 *
 * With CRASH_FAIL="N ERRNO", the Nth write or sync of the process fails.
 */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

/* In the order of KINDS in recording.ts. */
enum kind { CREATE, MKDIR, LINK, RENAME, REMOVE, WRITE, TRUNCATE, SYNC, FAILURE };

/* A sync takes time on a real disk. An acknowledgement that does not wait for it must get ahead of it. */
#define SYNC_MICROSECONDS 20000
#define MAX_FILES 4096

static const char *root;
static int trace = -1;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int calls_to_failure, failure;
static FILE *streams[MAX_FILES];

__attribute__((constructor)) static void begin(void) {
  root = getenv("CRASH_ROOT");
  trace = REAL(open64)(getenv("CRASH_TRACE"), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (trace < 0) abort();
  const char *wish = getenv("CRASH_FAIL");
  if (wish) sscanf(wish, "%d %d", &calls_to_failure, &failure);
}

/* LevelDB's diagnostic output and lock files hold no data. */
static int is_recorded(const char *path) {
  if (!root || strncmp(path, root, strlen(root)) != 0) return 0;
  if (path[strlen(root)] != '/' && path[strlen(root)] != 0) return 0;
  const char *name = strrchr(path, '/') + 1;
  return strcmp(name, "LOG") && strcmp(name, "LOG.old") && strcmp(name, "LOCK");
}

static int is_recorded_file(int file, char *path) {
  char name[32];
  snprintf(name, sizeof name, "/proc/self/fd/%d", file);
  ssize_t length = readlink(name, path, PATH_MAX - 1);
  path[length < 0 ? 0 : length] = 0;
  return is_recorded(path);
}

static void lock(void) {
  pthread_mutex_lock(&mutex);
  while (flock(trace, LOCK_EX) != 0) {}
}

static long unlock(long result) {
  int error = errno;
  flock(trace, LOCK_UN);
  pthread_mutex_unlock(&mutex);
  errno = error;
  return result;
}

static void record(enum kind kind, uint64_t inode, uint64_t position, const char *path, const void *bytes, size_t length) {
  uint64_t header[] = {kind, inode, position, strlen(path), length};
  struct iovec parts[] = {{header, sizeof header}, {(void *)path, strlen(path)}, {(void *)bytes, length}};
  if (REAL(writev)(trace, parts, 3) != (ssize_t)(sizeof header + strlen(path) + length)) abort();
}

static uint64_t inode_of(int file) {
  struct stat status;
  return fstat(file, &status) == 0 ? status.st_ino : 0;
}

static uint64_t inode_at(const char *path) {
  struct stat status;
  return stat(path, &status) == 0 ? status.st_ino : 0;
}

static int fails_now(const char *path) {
  if (calls_to_failure <= 0 || --calls_to_failure > 0) return 0;
  record(FAILURE, 0, failure, path, "", 0);
  errno = failure;
  return 1;
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  mode_t mode = va_arg(rest, mode_t);
  va_end(rest);
  if (!(flags & (O_CREAT | O_TRUNC)) || !is_recorded(path)) return REAL(open64)(path, flags, mode);
  lock();
  int is_new = inode_at(path) == 0;
  int file = REAL(open64)(path, flags, mode);
  if (file >= 0 && (is_new || flags & O_TRUNC)) record(is_new ? CREATE : TRUNCATE, inode_of(file), 0, path, "", 0);
  return unlock(file);
}

/* Writes at `position`, or at the file's own position if that is negative. */
static ssize_t write_recorded(int file, const char *path, const void *bytes, size_t length, off64_t position) {
  static int is_full;
  lock();
  if (is_full) {
    is_full = 0;
    errno = ENOSPC;
    return unlock(-1);
  }
  if (fails_now(path)) {
    if (failure != ENOSPC || length < 2) return unlock(-1);
    /* A disk that fills takes a part, and fails the next write. */
    is_full = 1;
    length /= 2;
  }
  ssize_t done = position < 0 ? REAL(write)(file, bytes, length) : REAL(pwrite64)(file, bytes, length, position);
  if (done > 0) record(WRITE, inode_of(file), position < 0 ? lseek64(file, 0, SEEK_CUR) - done : position, path, bytes, done);
  return unlock(done);
}

ssize_t write(int file, const void *bytes, size_t length) {
  char path[PATH_MAX];
  return is_recorded_file(file, path) ? write_recorded(file, path, bytes, length, -1) : REAL(write)(file, bytes, length);
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off64_t position) {
  char path[PATH_MAX];
  if (!is_recorded_file(file, path)) return REAL(pwrite64)(file, bytes, length, position);
  return write_recorded(file, path, bytes, length, position);
}

int ftruncate64(int file, off64_t length) {
  char path[PATH_MAX];
  if (!is_recorded_file(file, path)) return REAL(ftruncate64)(file, length);
  lock();
  int result = REAL(ftruncate64)(file, length);
  if (result == 0) record(TRUNCATE, inode_of(file), length, path, "", 0);
  return unlock(result);
}

static int sync_recorded(int file, int (*sync)(int)) {
  char path[PATH_MAX];
  if (!is_recorded_file(file, path)) return sync(file);
  usleep(SYNC_MICROSECONDS);
  lock();
  int result = fails_now(path) ? -1 : sync(file);
  if (result == 0) record(SYNC, inode_of(file), 0, path, "", 0);
  return unlock(result);
}

int fsync(int file) { return sync_recorded(file, REAL(fsync)); }
int fdatasync(int file) { return sync_recorded(file, REAL(fdatasync)); }

#define CHANGE_NAME(kind, path, target, call)                                  \
  if (!is_recorded(path)) return call;                                         \
  lock();                                                                      \
  int result = call;                                                           \
  if (result == 0) record(kind, inode_at(path), 0, path, target, strlen(target)); \
  return unlock(result);

int mkdir(const char *path, mode_t mode) { CHANGE_NAME(MKDIR, path, "", REAL(mkdir)(path, mode)) }
int link(const char *path, const char *target) { CHANGE_NAME(LINK, path, target, REAL(link)(path, target)) }
int rename(const char *path, const char *target) { CHANGE_NAME(RENAME, path, target, REAL(rename)(path, target)) }
int unlink(const char *path) { CHANGE_NAME(REMOVE, path, "", REAL(unlink)(path)) }
int rmdir(const char *path) { CHANGE_NAME(REMOVE, path, "", REAL(rmdir)(path)) }

/* LevelDB writes through streams, whose calls of `write` stay inside the C library. These streams call the function above. */

static ssize_t write_stream(void *file, const char *bytes, size_t length) {
  size_t done = 0;
  for (ssize_t count; done < length && (count = write((intptr_t)file, bytes + done, length - done)) > 0;) done += count;
  return done;
}

static int close_stream(void *file) {
  streams[(intptr_t)file] = NULL;
  return close((intptr_t)file);
}

FILE *fopen64(const char *path, const char *mode) {
  if (mode[0] == 'r' || !is_recorded(path)) return REAL(fopen64)(path, mode);
  intptr_t file = open64(path, O_WRONLY | O_CREAT | (mode[0] == 'a' ? O_APPEND : O_TRUNC), 0666);
  if (file < 0) return NULL;
  if (file >= MAX_FILES) abort();
  return streams[file] = fopencookie((void *)file, mode, (cookie_io_functions_t){.write = write_stream, .close = close_stream});
}

int fileno(FILE *stream) {
  for (int file = 0; file < MAX_FILES; file++)
    if (streams[file] == stream) return file;
  return REAL(fileno)(stream);
}
