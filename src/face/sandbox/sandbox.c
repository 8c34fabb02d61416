#include "rings.h"

#include <errno.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <seccomp.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* The socket to the daemon, the one for the next picture, and room for neither more. */
#define TEMPLATE_FILES 8
#define MAX_FILTER     512

/* The inner ring, translated once: a process that is forked has only to hand it over. */
static struct sock_filter inner[MAX_FILTER];
static unsigned short inner_len;

static int limit(int resource, rlim_t value)
{
	struct rlimit limits = {value, value};

	return setrlimit((__rlimit_resource_t)resource, &limits);
}

static int limit_template(uint64_t max_memory)
{
	if (limit(RLIMIT_CORE, 0) || limit(RLIMIT_FSIZE, 0) || limit(RLIMIT_NOFILE, TEMPLATE_FILES))
		return -1;
	/* The sanitizers reserve terabytes of address space. */
	return SANITIZED ? 0 : limit(RLIMIT_AS, max_memory);
}

/*
 * Logging still works: the C library looks for a time zone now and not at the
 * first line, and a line to a file is lost without a signal.
 */
static int prepare_log(void)
{
	tzset();
	return signal(SIGXFSZ, SIG_IGN) == SIG_ERR ? -1 : 0;
}

/*
 * A daemon that was started by root has them. Where there are none, dropping them is not even
 * tried: systemd's filter may forbid it.
 */
static int drop_capabilities(void)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct now[_LINUX_CAPABILITY_U32S_3],
		none[_LINUX_CAPABILITY_U32S_3] = {{0}};

	if (syscall(SYS_capget, &header, now))
		return -1;
	return memcmp(now, none, sizeof(none)) ? (int)syscall(SYS_capset, &header, none) : 0;
}

static int add_rules(scmp_filter_ctx filter, uint32_t action, const int *calls, size_t n)
{
	int rc = 0;

	for (size_t i = 0; !rc && i < n; i++)
		rc = seccomp_rule_add(filter, action, calls[i], 0);
	return rc;
}

/* Changes to what is mapped, but never to memory that can be executed. */
static int add_mapping(scmp_filter_ctx filter, uint32_t action)
{
	static const int calls[] = {SCMP_SYS(munmap), SCMP_SYS(mremap), SCMP_SYS(madvise)};
	int rc = add_rules(filter, action, calls, sizeof(calls) / sizeof(calls[0]));

	if (!rc)
		rc = seccomp_rule_add(filter, action, SCMP_SYS(mmap), 1,
				      SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0));
	if (!rc)
		rc = seccomp_rule_add(filter, action, SCMP_SYS(mprotect), 1,
				      SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0));
	return rc;
}

/* What computing and an open socket need. */
static int allow_computing(scmp_filter_ctx filter)
{
	static const int calls[] = {
		SCMP_SYS(read),      SCMP_SYS(write),         SCMP_SYS(recvfrom),
		SCMP_SYS(sendto),    SCMP_SYS(exit),          SCMP_SYS(exit_group),
		SCMP_SYS(futex),     SCMP_SYS(rt_sigreturn),  SCMP_SYS(rt_sigprocmask),
		SCMP_SYS(setitimer), SCMP_SYS(clock_gettime), SCMP_SYS(sched_yield),
		SCMP_SYS(getpid),    SCMP_SYS(gettid),
	};

	return add_rules(filter, SCMP_ACT_ALLOW, calls, sizeof(calls) / sizeof(calls[0]));
}

static int fill_inner(scmp_filter_ctx filter)
{
	int rc = allow_computing(filter);

	/* It has no errors: what it returns is the end of the heap, and 0 is not enough. */
	if (!rc)
		rc = seccomp_rule_add(filter, SCMP_ACT_ERRNO(0), SCMP_SYS(brk), 0);
	return rc ? rc : add_mapping(filter, SCMP_ACT_ERRNO(ENOMEM));
}

/* Beside that, what the template does between its start and a picture. */
static int fill_outer(scmp_filter_ctx filter)
{
	static const int calls[] = {
		SCMP_SYS(recvmsg), SCMP_SYS(getppid),   SCMP_SYS(close),
		SCMP_SYS(dup3),    SCMP_SYS(prlimit64), SCMP_SYS(seccomp),
		SCMP_SYS(mincore), SCMP_SYS(pread64),   SCMP_SYS(brk),
	};
	int rc = allow_computing(filter);

	if (!rc)
		rc = add_mapping(filter, SCMP_ACT_ALLOW);
	if (!rc)
		rc = add_rules(filter, SCMP_ACT_ALLOW, calls, sizeof(calls) / sizeof(calls[0]));
	if (!rc)
		rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(prctl), 1,
				      SCMP_A0(SCMP_CMP_EQ, PR_SET_PDEATHSIG, 0));
	/* A process like this one, not a thread and no other name space. */
	if (!rc)
		rc = seccomp_rule_add(filter, SCMP_ACT_ALLOW, SCMP_SYS(clone), 1,
				      SCMP_A0(SCMP_CMP_MASKED_EQ, ~(scmp_datum_t)CLONE_VM,
					      CLONE_PARENT | SIGCHLD));
	return rc;
}

/* Makes a filter and hands it over to use. */
static int with_filter(int (*fill)(scmp_filter_ctx), int (*use)(scmp_filter_ctx))
{
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_KILL_PROCESS);
	int rc;

	if (!filter)
		return -1;
	rc = fill(filter);
	if (!rc)
		rc = use(filter);
	seccomp_release(filter);
	errno = -rc;
	return rc;
}

/* libseccomp writes it to descriptors only. */
static int keep_inner(scmp_filter_ctx filter)
{
	int fd = memfd_create("filter", MFD_CLOEXEC), rc = fd < 0 ? -errno : 0;
	ssize_t len;

	if (rc)
		return rc;
	rc = seccomp_export_bpf(filter, fd);
	len = rc ? 0 : pread(fd, inner, sizeof(inner), 0);
	if (!rc && (len <= 0 || len == sizeof(inner)))
		rc = -E2BIG;
	close(fd);
	inner_len = (unsigned short)((size_t)len / sizeof(inner[0]));
	return rc;
}

/* Names the step that failed and what the system said of it. */
static int sandbox_fail(char why[FACEWORKER_WHY_LEN], const char *step)
{
	snprintf(why, FACEWORKER_WHY_LEN, "sandbox: %s: %s", step, strerror(errno));
	return BM_EWORKER;
}

int sandbox_enter(uint64_t max_memory, char why[FACEWORKER_WHY_LEN])
{
	if (prepare_log())
		return sandbox_fail(why, "signal");
	/* A file is written for it, which is over with the limits. */
	if (!SANITIZED && with_filter(fill_inner, keep_inner))
		return sandbox_fail(why, "seccomp_export_bpf");
	if (drop_capabilities())
		return sandbox_fail(why, "capset");
	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0))
		return sandbox_fail(why, "prctl(PR_SET_DUMPABLE)");
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
		return sandbox_fail(why, "prctl(PR_SET_NO_NEW_PRIVS)");
	if (limit_template(max_memory))
		return sandbox_fail(why, "setrlimit");
	if (!SANITIZED && with_filter(fill_outer, seccomp_load))
		return sandbox_fail(why, "seccomp");
	return 0;
}

int sandbox_close(void)
{
	const struct sock_fprog program = {inner_len, inner};

	if (limit(RLIMIT_NPROC, 0) || limit(RLIMIT_NOFILE, 0))
		return BM_EWORKER;
	if (SANITIZED)
		return 0;
	return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) ? BM_EWORKER : 0;
}
