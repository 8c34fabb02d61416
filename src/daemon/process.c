#include "process.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <malloc.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sysexits.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

/* A store file must never become somebody's standard error. */
static void process_fill_standard_descriptors(void)
{
	int fd;

	do {
		fd = open("/dev/null", O_RDWR);
	} while (fd >= 0 && fd <= STDERR_FILENO);
	if (fd >= 0)
		close(fd);
}

void process_drop_input(void)
{
	close(STDIN_FILENO);
	process_fill_standard_descriptors();
}

static void process_limit_core_dumps(void)
{
	const struct rlimit none = {0, 0};

	setrlimit(RLIMIT_CORE, &none);
#ifndef __SANITIZE_ADDRESS__
	/* The leak check has to look at the process as a debugger does. */
	prctl(PR_SET_DUMPABLE, 0);
#endif
}

static void process_raise_descriptor_limit(void)
{
	struct rlimit limit;

	if (!getrlimit(RLIMIT_NOFILE, &limit)) {
		limit.rlim_cur = limit.rlim_max;
		setrlimit(RLIMIT_NOFILE, &limit);
	}
}

/*
 * The C library raises both thresholds to the largest block that was ever given back, 32 MB and
 * twice that at most: what one picture or search needed once would stay in every thread's arena.
 */
static void process_give_memory_back(void)
{
	mallopt(M_MMAP_THRESHOLD, 128 * 1024);
	mallopt(M_TRIM_THRESHOLD, 128 * 1024);
	mallopt(M_ARENA_MAX, 4);
}

void process_signals(sigset_t *set)
{
	sigemptyset(set);
	sigaddset(set, SIGTERM);
	sigaddset(set, SIGINT);
	sigaddset(set, SIGHUP);
}

void process_harden(void)
{
	sigset_t set;

	process_fill_standard_descriptors();
	/* What was inherited, sockets of systemd included, stays out of the face workers. */
	close_range(STDERR_FILENO + 1, ~0u, CLOSE_RANGE_CLOEXEC);
	umask(077);
	process_limit_core_dumps();
	process_raise_descriptor_limit();
	process_give_memory_back();
	signal(SIGPIPE, SIG_IGN);
	/* A write past the limit on files fails, and is told as a full disk. */
	signal(SIGXFSZ, SIG_IGN);
	process_signals(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

int process_become_owner(const char *dir)
{
	struct stat st;

	if (geteuid() || stat(dir, &st) || !st.st_uid)
		return 0;
	return setgroups(0, NULL) || setresgid(st.st_gid, st.st_gid, st.st_gid) ||
			       setresuid(st.st_uid, st.st_uid, st.st_uid)
		       ? -1
		       : 0;
}

int process_work_as_owner(const char *dir)
{
	const uint32_t files = 1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH;
	struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};

	if (geteuid())
		return 0;
	if (prctl(PR_SET_KEEPCAPS, 1L, 0L, 0L, 0L) || process_become_owner(dir))
		return -1;
	/* The directory is root's own. */
	if (!geteuid())
		return 0;
	if (syscall(SYS_capget, &head, sets))
		return -1;
	sets[0].permitted &= files;
	sets[0].effective = sets[0].permitted;
	sets[0].inheritable = 0;
	sets[1] = (struct __user_cap_data_struct){0};
	return (int)syscall(SYS_capset, &head, sets);
}

int process_listen_socket(char out[16])
{
	int n = sd_listen_fds(1);

	out[0] = '\0';
	if (n > 1)
		return BM_ECONF;
	if (n == 1)
		snprintf(out, 16, "fd:%d", SD_LISTEN_FDS_START);
	return 0;
}

int process_exit_status(int error)
{
	switch (error) {
	case 0:
		return EX_OK;
	case BM_ECONF:
	case BM_EINVAL:
	case BM_EPACK:
	case BM_EKEY:
	case BM_ETOKEN:
	case BM_ESTOREVER:
	case BM_ESTORENEW:
	case BM_EMODEL:
	case BM_ETLS:
		return EX_CONFIG;
	case BM_ENET:
	case BM_EWORKER:
	case BM_EWORKERTIME:
		return EX_UNAVAILABLE;
	case BM_ENOMEM:
		return EX_OSERR;
	case BM_EIO:
	case BM_EFULL:
	case BM_EMAPFULL:
	case BM_ECORRUPT:
	case BM_EBACKUP:
	case BM_EDUMP:
	case BM_EREADONLY:
		return EX_IOERR;
	case BM_ELOCKED:
		return EX_TEMPFAIL;
	default:
		return EX_SOFTWARE;
	}
}
