/* The entry of biomatchd: reads the arguments, then runs the daemon or an offline command. */
#include <argp.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <systemd/sd-daemon.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/disk.h"
#include "base/file.h"
#include "base/input.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/parse.h"
#include "base/repeats.h"
#include "base/short_help.h"
#include "base/unfinished.h"
#include "base/version.h"
#include "choice.h"
#include "daemon.h"
#include "match/score/score.h"
#include "offline.h"
#include "offline_mend.h"
#include "offline_node.h"
#include "offline_policy.h"
#include "offline_upgrade.h"
#include "process.h"
#include "reload.h"
#include "service/stored_policy.h"
#include "store/backup/nightly.h"
#include "store/db/pages.h"
#include "timekeeper.h"

#define DEFAULT_CONFIG "/etc/biomatchd/biomatchd.yaml"
/* Stands for an exit status if the daemon has to be opened again, with another pack. */
#define MAIN_AGAIN (-1)

struct arguments {
	const char *config, *port_file, *backup, *index, *restore, *dump, *load, *key, *day;
	struct offline_trust trust;
	struct offline_source join;
	struct nightly_rules nightly;
	struct repeats repeats;
	bool check, fsck, digest, salvage, mend, erase_damaged, log_init, log_seed, log_upgrade;
	bool create, dry_run, check_upgrade, print_policy, resume_copy, log_backup;
	bool accept_policy;
	const char *copied, *to_copy;
};

enum {
	KEY_CHECK = 256,
	KEY_CHECK_UPGRADE,
	KEY_PRINT_POLICY,
	KEY_ACCEPT_POLICY,
	KEY_PORT_FILE,
	KEY_FSCK,
	KEY_DIGEST,
	KEY_BACKUP,
	KEY_INCREMENTAL,
	KEY_NIGHTLY,
	KEY_NIGHTS,
	KEY_WHOLE_EVERY,
	KEY_PLAN_COPY,
	KEY_CONFIRM_COPY,
	KEY_RESUME_COPY,
	KEY_LOG_BACKUP,
	KEY_CREATE,
	KEY_RESTORE,
	KEY_JOIN,
	KEY_CERT,
	KEY_CA,
	KEY_PURPOSE,
	KEY_DUMP,
	KEY_LOAD,
	KEY_SALVAGE,
	KEY_MEND,
	KEY_ERASE_DAMAGED,
	KEY_KEY,
	KEY_PUBLIC_KEY,
	KEY_LOG_INIT,
	KEY_LOG_SEED,
	KEY_DRY_RUN,
	KEY_LOG_UPGRADE,
	KEY_CONFIRM_CLOCK
};

static const struct argp_option option_list[] = {
	{"config", 'c', "FILE", 0, "The configuration [" DEFAULT_CONFIG "]", 0},
	{"check-config", KEY_CHECK, NULL, 0, "Check the configuration and what it names, then end",
	 0},
	{"check-upgrade", KEY_CHECK_UPGRADE, NULL, 0,
	 "Check the files that are prepared for an upgrade to this version, then end", 0},
	{"print-policy", KEY_PRINT_POLICY, NULL, 0,
	 "Print the version of the policy that the store has in force, then end", 0},
	{"accept-policy", KEY_ACCEPT_POLICY, NULL, 0,
	 "Put policy.file in force without a certificate, even if it is doubtful or locks "
	 "administrators out, then end",
	 0},
	{"fsck", KEY_FSCK, NULL, 0, "Check every record of the store, then end", 0},
	{"digest", KEY_DIGEST, NULL, 0,
	 "Let --fsck end with a digest of what the store holds, to compare it with another", 0},
	{"backup", KEY_BACKUP, "FILE", 0, "Back the store up to a new file sealed to --key", 0},
	{"incremental", KEY_INCREMENTAL, "INDEX", 0,
	 "Let --backup hold only the changes since the backup that wrote INDEX, and replace INDEX",
	 0},
	{"nightly", KEY_NIGHTLY, "DIR", 0,
	 "Back the store up to a new file in DIR, sealed to --key, and remove old backups there",
	 0},
	{"nights", KEY_NIGHTS, "N", 0, "The number of backups that --nightly keeps", 0},
	{"whole-every", KEY_WHOLE_EVERY, "N", 0,
	 "Let --nightly write only the changes, except in every Nth backup", 0},
	{"plan-copy", KEY_PLAN_COPY, "DIR", 0,
	 "For biomatchd-copy: list the newest backup of DIR, which is sealed to --key", 0},
	{"confirm-copy", KEY_CONFIRM_COPY, "DIR", 0,
	 "Confirm that another machine has the newest backup of DIR, by the output of its "
	 "sha256sum on standard input",
	 0},
	{"resume-copy", KEY_RESUME_COPY, NULL, 0,
	 "Let a restored store's backups go to the vault, then end; never do that in a rehearsal",
	 0},
	{"log-backup", KEY_LOG_BACKUP, NULL, 0,
	 "For biomatchd-copy: write PostgreSQL's backup of the shared log to standard output", 0},
	{"create-store", KEY_CREATE, NULL, 0,
	 "Make the store with the galleries of the policy, then end", 0},
	{"restore", KEY_RESTORE, "FILE", 0, "Make the store from a backup opened with --key", 0},
	{"join", KEY_JOIN, "HOST:PORT", 0,
	 "Make the store of a new or rebuilt node from the running node at this address", 0},
	{"cert", KEY_CERT, "FILE", 0,
	 "For --join: the certificate of an endpoint that may back up; --key is its private key",
	 0},
	{"ca", KEY_CA, "FILE", 0, "For --join: the CA of the running node [server.client_ca]", 0},
	{"purpose", KEY_PURPOSE, "NAME", 0,
	 "For --join: the purpose, if several allow that endpoint to back up", 0},
	{"dump", KEY_DUMP, "FILE", 0,
	 "Write what the store holds to a new file, readable without the store key, sealed to "
	 "--key",
	 0},
	{"load", KEY_LOAD, "FILE", 0, "Make the store from a dump opened with --key", 0},
	{"salvage", KEY_SALVAGE, NULL, 0,
	 "Let --backup, --restore or --dump carry what is intact, and list the damaged records", 0},
	{"mend", KEY_MEND, NULL, 0,
	 "Correct or rebuild damaged records, then end; no daemon may serve the store", 0},
	{"erase-damaged", KEY_ERASE_DAMAGED, NULL, 0,
	 "Let --mend erase the records that it cannot correct", 0},
	{"key", KEY_KEY, "FILE", 0,
	 "A P-256 or X25519 key in PEM: public to back up and dump, private to restore and load",
	 0},
	{"public-key", KEY_PUBLIC_KEY, "FILE", 0,
	 "A key, PEM, that may have signed the audit log: --fsck judges signatures; repeatable", 0},
	{"log-init", KEY_LOG_INIT, NULL, 0,
	 "Make an empty shared log in store.postgresql, then end", 0},
	{"log-seed", KEY_LOG_SEED, NULL, 0,
	 "Bring what the store holds to an empty shared log, then end; no daemon may serve it", 0},
	{"dry-run", KEY_DRY_RUN, NULL, 0,
	 "Let --log-seed only print the SQL that has to empty the log first, if any", 0},
	{"log-upgrade", KEY_LOG_UPGRADE, NULL, 0,
	 "Bring the shared log and its schema to this version, or print the SQL for that, then end",
	 0},
	{"confirm-clock", KEY_CONFIRM_CLOCK, "DATE", 0,
	 "Confirm that the machine's clock is right after a leap or a stop, then end; DATE is "
	 "today, "
	 "as YYYY-MM-DD",
	 0},
	{"port-file", KEY_PORT_FILE, "FILE", 0, "Write the port to a new file once ready", 0},
	{0},
};

static void main_parse_count(const struct argp_state *state, const char *value, uint64_t *out)
{
	if (parse_uint(value, 1, UINT64_MAX, out))
		argp_error(state, "\"%s\" is no number above 0", value);
}

static void main_check_join(const struct argp_state *state, const struct arguments *a)
{
	const struct offline_source *join = &a->join;

	if (join->target && (!join->certificate || !a->key))
		argp_error(state, "--join needs --cert and --key of an endpoint that may back up");
	if (!join->target && (join->certificate || join->ca || join->purpose))
		argp_error(state, "--cert, --ca and --purpose are for --join");
}

static error_t main_parse_option(int key, char *value, struct argp_state *state)
{
	struct arguments *a = state->input;
	int sealed;

	if (key != KEY_PUBLIC_KEY)
		repeats_note_key(&a->repeats, state, option_list, key, value,
				 key == 'c' || key == KEY_PORT_FILE);
	switch (key) {
	case 'c':
		a->config = value;
		return 0;
	case KEY_CHECK:
		a->check = true;
		return 0;
	case KEY_CHECK_UPGRADE:
		a->check_upgrade = true;
		return 0;
	case KEY_PRINT_POLICY:
		a->print_policy = true;
		return 0;
	case KEY_ACCEPT_POLICY:
		a->accept_policy = true;
		return 0;
	case KEY_CREATE:
		a->create = true;
		return 0;
	case KEY_FSCK:
		a->fsck = true;
		return 0;
	case KEY_DIGEST:
		a->digest = true;
		return 0;
	case KEY_MEND:
		a->mend = true;
		return 0;
	case KEY_ERASE_DAMAGED:
		a->erase_damaged = true;
		return 0;
	case KEY_SALVAGE:
		a->salvage = true;
		return 0;
	case KEY_LOG_INIT:
		a->log_init = true;
		return 0;
	case KEY_LOG_SEED:
		a->log_seed = true;
		return 0;
	case KEY_DRY_RUN:
		a->dry_run = true;
		return 0;
	case KEY_PLAN_COPY:
		a->to_copy = value;
		return 0;
	case KEY_LOG_UPGRADE:
		a->log_upgrade = true;
		return 0;
	case KEY_CONFIRM_CLOCK:
		a->day = value;
		return 0;
	case KEY_BACKUP:
		a->backup = value;
		return 0;
	case KEY_INCREMENTAL:
		a->index = value;
		return 0;
	case KEY_NIGHTLY:
		a->nightly.dir = value;
		return 0;
	case KEY_CONFIRM_COPY:
		a->copied = value;
		return 0;
	case KEY_RESUME_COPY:
		a->resume_copy = true;
		return 0;
	case KEY_LOG_BACKUP:
		a->log_backup = true;
		return 0;
	case KEY_NIGHTS:
		main_parse_count(state, value, &a->nightly.keep);
		return 0;
	case KEY_WHOLE_EVERY:
		main_parse_count(state, value, &a->nightly.chain);
		return 0;
	case KEY_RESTORE:
		a->restore = value;
		return 0;
	case KEY_JOIN:
		a->join.target = value;
		return 0;
	case KEY_CERT:
		a->join.certificate = value;
		return 0;
	case KEY_CA:
		a->join.ca = value;
		return 0;
	case KEY_PURPOSE:
		a->join.purpose = value;
		return 0;
	case KEY_DUMP:
		a->dump = value;
		return 0;
	case KEY_LOAD:
		a->load = value;
		return 0;
	case KEY_KEY:
		a->key = value;
		return 0;
	case KEY_PUBLIC_KEY:
		if (a->trust.n == OFFLINE_MAX_KEYS)
			argp_error(state, "at most %d public keys", OFFLINE_MAX_KEYS);
		else
			a->trust.files[a->trust.n++] = value;
		return 0;
	case KEY_PORT_FILE:
		a->port_file = value;
		return 0;
	case ARGP_KEY_ARG:
		argp_error(state, "there is nothing to do with \"%s\"", value);
		return EINVAL;
	case ARGP_KEY_END:
		main_check_join(state, a);
		sealed = !!a->backup + !!a->nightly.dir + !!a->restore + !!a->dump + !!a->load +
			 !!a->join.target + !!a->to_copy;
		if (a->check + a->create + a->mend + a->fsck + a->log_init + a->log_seed +
			    a->log_upgrade + a->check_upgrade + a->print_policy + !!a->day +
			    !!a->copied + a->resume_copy + a->log_backup + a->accept_policy +
			    sealed >
		    1)
			argp_error(state, "one thing at a time");
		if (sealed != (a->key != NULL))
			argp_error(state, "--backup, --nightly, --restore, --dump and --load need "
					  "a --key, and "
					  "nothing else");
		if (a->trust.n && !a->fsck)
			argp_error(state, "--public-key is for --fsck");
		if (a->index && (!a->backup || !*a->index || !strcmp(a->index, a->backup)))
			argp_error(state, "--incremental is for --backup, and names another file");
		if (a->nightly.dir ? !a->nightly.keep : a->nightly.keep || a->nightly.chain)
			argp_error(state, "--nightly needs --nights; that and --whole-every are "
					  "for nothing else");
		if (a->salvage && (!sealed || a->load || a->join.target || a->to_copy))
			argp_error(state,
				   "--salvage is for --backup, --nightly, --restore and --dump");
		if (a->erase_damaged && !a->mend)
			argp_error(state, "--erase-damaged is for --mend");
		if (a->dry_run && !a->log_seed)
			argp_error(state, "--dry-run is for --log-seed");
		if (a->digest && !a->fsck)
			argp_error(state, "--digest is for --fsck");
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

static int main_fail(int error, const char *message)
{
	/* In a shared pipe, the advice then follows the list of faults. */
	(void)fflush(stdout);
	fprintf(stderr, "biomatchd: %s\n", *message ? message : bm_error_text(error));
	return process_exit_status(error);
}

/* If a damaged page has caused the error, the message names its table and the next step. */
static int main_fail_with_store(const struct conf *conf, int error,
				char message[DAEMON_MESSAGE_LEN])
{
	char advice[PAGES_ADVICE_LEN];

	if (error == BM_ECORRUPT && pages_advise(advice))
		snprintf(message, DAEMON_MESSAGE_LEN, "%.300s: %s", conf->store.path, advice);
	return main_fail(error, message);
}

/* Whoever waits for the file must find the number in it, so it comes by rename. */
static int main_write_port(const char *path, uint16_t port)
{
	char text[8];
	int len = snprintf(text, sizeof(text), "%u\n", port);

	return file_replace(path, text, (size_t)len, 0644);
}

static void main_reload(struct daemon *daemon)
{
	sd_notifyf(0, "RELOADING=1\nMONOTONIC_USEC=%lld",
		   (long long)(clock_monotonic_ns() / CLOCK_NS_PER_US));
	daemon_reload(daemon);
	sd_notify(0, "READY=1");
}

/*
 * Serves until a signal says to end, or the message says why the daemon must not go on. Returns
 * true if the daemon needs this other pack instead.
 */
static bool main_serve(struct daemon *daemon, const char *config, struct choice *choice,
		       char pack[PATH_MAX], char message[DAEMON_MESSAGE_LEN])
{
	static const struct timespec second = {1, 0};
	sigset_t signals;

	daemon_set_source(daemon, config, choice->given);
	process_signals(&signals);
	sd_notifyf(0, "READY=1\nSTATUS=serving on port %u", daemon_port(daemon));
	while (!service_lacks_policy(daemon->service, message)) {
		siginfo_t from;
		int signal = sigtimedwait(&signals, &from, &second);

		if (signal == SIGTERM || signal == SIGINT)
			break;
		/* A call's late signal must not load the policy that was just refused for it. */
		if (signal == SIGHUP && (from.si_pid != getpid() || daemon_reload_is_asked(daemon)))
			main_reload(daemon);
		if (daemon_tick(daemon))
			sd_notify(0, "WATCHDOG=1");
		if (choice_watch(choice, daemon, pack))
			return true;
	}
	sd_notify(0, "STOPPING=1");
	return false;
}

static int main_run_once(const struct arguments *a, struct choice *choice, const char *socket)
{
	char message[DAEMON_MESSAGE_LEN] = "", pack[PATH_MAX];
	const struct conf *conf = &choice->conf;
	bool again = false;
	struct daemon *daemon;
	int error;

	if (strcmp(choice->pack, choice->given->face.pack) != 0)
		log_notice("pack_chosen", "directory=%s", choice->pack);
	error = daemon_open(conf, *socket ? socket : NULL, &daemon, message);
	/* The token may come up later, so systemd has to try again. */
	if (error)
		return main_fail_with_store(conf, error == BM_ETOKEN ? BM_ENET : error, message);
	*message = '\0';
	if (a->port_file)
		error = main_write_port(a->port_file, daemon_port(daemon));
	if (!error)
		again = main_serve(daemon, a->config, choice, pack, message);
	daemon_close(daemon);
	if (error)
		return main_fail(error, "the port file cannot be written");
	if (a->port_file)
		unlink(a->port_file);
	if (!again)
		return *message ? main_fail(BM_ECONF, message) : EX_OK;
	memcpy(choice->pack, pack, sizeof(pack));
	return MAIN_AGAIN;
}

static int main_run(const struct arguments *a, struct choice *choice)
{
	char socket[16];
	int status;

	if (process_listen_socket(socket))
		return main_fail(BM_ECONF, "systemd passed several sockets; one is served");
	do {
		status = main_run_once(a, choice, socket);
	} while (status == MAIN_AGAIN && !*socket);
	/* Only systemd can pass its socket again, so it has to restart the service. */
	return status == MAIN_AGAIN ? EX_TEMPFAIL : status;
}

static int main_check(const struct arguments *a, const struct conf *conf)
{
	char message[DAEMON_MESSAGE_LEN] = "";
	int error;

	unfinished_end_on_signals();
	error = offline_check_finished(conf, message) ?: daemon_check(conf, message);
	if (error)
		return main_fail_with_store(conf, error, message);
	if (*message)
		printf("%s: usable, but %s\n", a->config, message);
	else
		printf("%s: good\n", a->config);
	return EX_OK;
}

static int main_work_offline(const struct arguments *a, const struct conf *conf)
{
	const struct offline_target target = {a->nightly.dir ? &a->nightly : NULL, a->backup,
					      a->index};
	char message[DAEMON_MESSAGE_LEN] = "";
	int error;

	unfinished_end_on_signals();
	/* Root made the keys and runs these commands; the store is the service's. */
	if (!a->log_init && process_work_as_owner(conf->store.path)) {
		snprintf(message, sizeof(message), "%.300s: %s", conf->store.path, strerror(errno));
		return main_fail(BM_EIO, message);
	}
	disk_name_store(conf->store.path);
	/* Backups are kept in the order of their times. */
	if (a->backup || a->nightly.dir)
		timekeeper_recall(conf->store.path);
	/* All kernels compute the same bits, so match.kernel need not suit this machine. */
	error = score_init(NULL);
	if (error)
		return main_fail(error, message);
	if (a->fsck)
		error = offline_fsck(conf, &a->trust, a->digest, message);
	else if (a->mend)
		error = offline_mend(conf, a->erase_damaged, message);
	else if (a->create)
		error = offline_create(conf, message);
	else if (a->print_policy)
		error = offline_print_policy(conf, message);
	else if (a->accept_policy)
		error = offline_accept_policy(conf, message);
	else if (a->day)
		error = timekeeper_confirm(conf->store.path, a->day, message);
	else if (a->to_copy)
		error = offline_plan_copy(conf, a->to_copy, a->key, message);
	else if (a->copied)
		error = offline_confirm_copy(conf, a->copied, message);
	else if (a->resume_copy)
		error = offline_resume_copy(conf, message);
	else if (a->log_backup)
		error = offline_log_backup(conf, message);
	else if (a->log_init)
		error = offline_log_init(conf, message);
	else if (a->log_seed)
		error = offline_log_seed(conf, a->dry_run, message);
	else if (a->log_upgrade)
		error = offline_log_upgrade(conf, message);
	else if (a->backup || a->nightly.dir)
		error = offline_backup(conf, &target, a->key, a->salvage, message);
	else if (a->restore)
		error = offline_restore(conf, a->restore, a->key, a->salvage, message);
	else if (a->join.target)
		error = offline_join(conf, &a->join, message);
	else if (a->dump)
		error = offline_dump(conf, a->dump, a->key, a->salvage, message);
	else
		error = offline_load(conf, a->load, a->key, message);
	if (!error)
		return EX_OK;
	return a->dump && a->salvage ? main_fail(error, message)
				     : main_fail_with_store(conf, error, message);
}

/*
 * Only root can decrypt a credential, so keys are copied before the command gives up root. The
 * copies last until the process ends.
 */
static int main_prepare_offline(const struct arguments *given, const struct conf *configured)
{
	struct keysource_copy store = {.fd = -1}, own = {.fd = -1};
	const char *name = configured->store.key;
	char message[DAEMON_MESSAGE_LEN];
	struct arguments a = *given;
	struct conf conf = *configured;
	int error = a.log_init || a.log_upgrade || a.day || a.copied || a.resume_copy
			    ? 0
			    : keysource_copy(name, &store);

	if (!error && (a.restore || a.load || a.join.target) &&
	    (!keysource_is_path(a.key) || keyfile_exists(a.key))) {
		name = a.key;
		error = keysource_copy(name, &own);
	}
	if (error)
		return main_fail(keysource_explain(name, error, message, sizeof(message)), message);
	if (store.fd >= 0)
		conf.store.key = store.path;
	if (own.fd >= 0)
		a.key = own.path;
	a.join.private_key = a.key;
	return main_work_offline(&a, &conf);
}

int main(int argc, char **argv)
{
	static const struct argp argp = {
		.options = option_list,
		.parser = main_parse_option,
		.doc = "Answers Verify, Compare, Identify and Enrol over gRPC.",
		.children = short_help_children,
	};
	struct arguments a = {.config = DEFAULT_CONFIG};
	char message[CONF_MESSAGE_LEN], version[128];
	struct choice choice;
	struct conf *conf;
	int error, status;

	snprintf(version, sizeof(version), "biomatchd %s", bm_version);
	argp_program_version = version;
	argp_err_exit_status = EX_USAGE;
	crypto_init();
	process_harden();
	pages_exit_on_faults(process_exit_status(BM_ECORRUPT));
	argp_parse(&argp, argc, argv, 0, NULL, &a);
	if (!a.copied && !a.to_copy)
		process_drop_input();
	/* The key of a restore may come from a pipe, so that it is never on this disk. */
	if (!a.key)
		input_refuse_pipes();
	if (a.check_upgrade)
		return offline_check_upgrade(a.config);
	error = a.restore || a.log_init ? conf_open_for_restore(a.config, &conf, message)
					: conf_open(a.config, &conf, message);
	if (error)
		return main_fail(error, message);
	log_set_level(conf->log.level);
	choice_init(&choice, conf);
	if (a.fsck || a.create || a.mend || a.key || a.log_init || a.log_seed || a.log_upgrade ||
	    a.day || a.copied || a.resume_copy || a.log_backup || a.print_policy || a.accept_policy)
		status = main_prepare_offline(&a, &choice.conf);
	else
		status = a.check ? main_check(&a, &choice.conf) : main_run(&a, &choice);
	conf_close(conf);
	return status;
}
