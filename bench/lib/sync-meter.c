// Runs a command, and intercepts each fsync and fdatasync of its processes with seccomp_unotify(2). That is below libc,
// so it covers Node, Go and browsers alike. It needs Linux 5.19.
//
//     sync-meter <count file> <delay in µs, or -1 for real syncs> <command>...
//
// Each sync appends one byte to the count file. A delayed sync skips the disk, and overlaps freely with others.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// The most syncs that overlap.
#define THREADS 64

static int notifications, count_file;
static long delay_micros;

static void *serve_syncs(void *unused) {
  for (;;) {
    struct seccomp_notif call = {0};
    if (ioctl(notifications, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) continue;
    if (write(count_file, ".", 1) != 1) perror("count file");
    struct seccomp_notif_resp answer = {.id = call.id};
    if (delay_micros < 0) answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    else usleep(delay_micros);
    ioctl(notifications, SECCOMP_IOCTL_NOTIF_SEND, &answer);
  }
  return unused;
}

static int intercept_syncs(void) {
  struct sock_filter filter[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 1, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
  // Go's signals would otherwise interrupt a sync, which would then count twice.
  int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
}

int main(int argc, char **argv) {
  if (argc < 4) return 2;
  count_file = open(argv[1], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  delay_micros = atol(argv[2]);
  notifications = intercept_syncs();
  if (count_file < 0 || notifications < 0) return perror("sync-meter"), 2;
  pid_t child = fork();
  if (child == 0) return execvp(argv[3], argv + 3), perror(argv[3]), 2;
  // The default slack would add 50 µs to each delay.
  prctl(PR_SET_TIMERSLACK, 1);
  pthread_t thread;
  for (int at = 0; at < THREADS; at += 1) pthread_create(&thread, NULL, serve_syncs, NULL);
  int status;
  if (waitpid(child, &status, 0) < 0) return perror("waitpid"), 2;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
