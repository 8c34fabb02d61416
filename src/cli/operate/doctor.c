/* doctor: what the service on this machine lacks, and the command that fixes it. */
#include "doctor.h"

#include <dirent.h>
#include <errno.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <math.h>
#include <openssl/x509v3.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#ifdef __x86_64__
#include <sys/platform/x86.h>
#endif

#include "base/certname.h"
#include "base/clock.h"
#include "base/conf/conf.h"
#include "base/conf/yaml.h"
#include "base/file.h"
#include "base/parse.h"
#include "base/utc.h"
#include "base/version.h"
#include "cli/core/fetch.h"
#include "cli/core/local.h"
#include "init_settings.h"
#include "policy/members.h"
#include "policy/shipped.h"
#include "roll.h"

#define URI_PREFIX       "biomatch://"
#define ALERTS_LISTED    8   /* more of one name share a line */
#define SIZE_USED        0.8 /* as in the alert BiomatchGalleryOutgrows */
#define WAIT_MS          3000
#define LEAST_SPACE      ((uint64_t)1 << 30)
#define CONNECTION_FILES 64 /* what the daemon has open beside its connections */

static void doctor_kernel(struct doctor *d)
{
	struct utsname name = {0};
	FILE *file = fopen("/proc/sys/vm/overcommit_memory", "re");
	int overcommit = file ? fgetc(file) : '0';

	if (file)
		fclose(file);
	uname(&name);
	if (prctl(PR_GET_SECCOMP, 0, 0, 0, 0) < 0)
		doctor_say(d, DOCTOR_WRONG, "kernel", "use a kernel with CONFIG_SECCOMP_FILTER",
			   "%s has no seccomp, which face workers confine themselves with",
			   name.release);
	else if (overcommit == '2')
		doctor_say(d, DOCTOR_WRONG, "kernel", "sysctl vm.overcommit_memory=0",
			   "vm.overcommit_memory is 2: the store's map counts as used memory");
	else
		doctor_say(d, DOCTOR_GOOD, "kernel", NULL, "Linux %s, %s", name.release,
			   name.machine);
}

static void doctor_processor(struct doctor *d)
{
#ifdef __x86_64__
	if (!CPU_FEATURE_ACTIVE(AVX2) || !CPU_FEATURE_ACTIVE(FMA))
		doctor_say(d, DOCTOR_WARN, "processor",
			   "in a virtual machine, choose the host's processor type "
			   "(docs/accuracy.md#cores)",
			   "it lacks AVX2 or FMA, so each picture takes several times as long");
#else
	(void)d;
#endif
}

static void doctor_clock(struct doctor *d)
{
	struct timex state = {0};
	char text[UTC_SIZE];

	utc_format_time(time(NULL), text);
	if (adjtimex(&state) == TIME_ERROR || state.status & STA_UNSYNC)
		doctor_say(d, DOCTOR_WARN, "clock",
			   "apt-get install chrony; certificates and the audit log need the time",
			   "%s, not synchronised", text);
	else
		doctor_say(d, DOCTOR_GOOD, "clock", NULL, "%s, synchronised", text);
}

static bool doctor_lists(const struct yaml_value *list, const char *text)
{
	const struct yaml_value *value = list && list->kind == YAML_LIST ? list->first : NULL;

	while (value && (!value->text || (strcmp(value->text, text) && strcmp(value->text, "*"))))
		value = value->next;
	return value != NULL;
}

/* The purposes that the policy gives to a class of endpoints. */
static void doctor_purposes(struct doctor *d, const char *deployment, const char *class)
{
	char message[YAML_MESSAGE_LEN], names[512] = "";
	const struct yaml_value *root, *name, *purposes;
	struct yaml_tree *tree;
	size_t len = 0;

	/* What is wrong with the file itself, the daemon's check says. */
	if (!d->conf || yaml_tree_open(d->conf->policy.file, &tree, message))
		return;
	root = yaml_tree_root(tree);
	name = yaml_find(root, "deployment");
	purposes = yaml_find(root, "purposes");
	for (const struct yaml_value *p = purposes ? purposes->first : NULL; p; p = p->next) {
		const struct yaml_value *called = yaml_find(p, "name");

		if (called && called->text && doctor_lists(yaml_find(p, "classes"), class) &&
		    len < sizeof(names))
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%s",
						len ? ", " : "", called->text);
	}
	if (name && name->text && strcmp(name->text, deployment))
		doctor_say(d, DOCTOR_WRONG, "purposes",
			   "make a certificate that names the policy's deployment",
			   "none: the certificate is for deployment %s, the policy for %s",
			   deployment, name->text);
	else if (!*names)
		doctor_say(d, DOCTOR_WRONG, "purposes", "add the class to a purpose in policy.yaml",
			   "none: no purpose lists the class %s", class);
	else
		doctor_say(d, DOCTOR_GOOD, "purposes", NULL, "%s", names);
	yaml_tree_close(tree);
}

/* If two persons change the policy, the version in force may list more than the file. */
static bool doctor_is_listed(struct doctor *d, const char *uri)
{
	const char *why = d->policy && policy_has_estate(d->policy)
				  ? policy_why_unlisted(d->policy, uri)
				  : NULL;

	if (why)
		doctor_say(d,
			   strcmp(d->conf->policy.activation, "file") ? DOCTOR_WARN : DOCTOR_WRONG,
			   "purposes",
			   "biomatch cert estate FOLDER --class=admin, and name one with --cert",
			   "none in %s: %s", d->conf->policy.file, why);
	return !why;
}

/* Who the caller is to the service: its own certificate, or the administrator's that init makes. */
static void doctor_identity(struct doctor *d)
{
	char own[PATH_MAX], fix[PATH_MAX + 32], uri[256], deployment[64], class[64];
	const char *path = d->cli->options.certificate;
	X509 *cert;

	file_join(own, d->folder, "pki/admin.pem");
	/* A standby and a further node get no administrator of their own. */
	if (!path && d->conf && access(own, F_OK)) {
		if (!strcmp(d->conf->store.log, "postgresql"))
			return;
		path = d->conf->follow.leader ? d->conf->follow.certificate : NULL;
	}
	path = path ? path : own;
	snprintf(fix, sizeof(fix), "biomatch renew %s", QUOTED(path));
	cert = doctor_certificate(
		d, "you", path,
		access(path, F_OK) ? "biomatch cert endpoint CA OUT URI, and name it with --cert"
				   : fix);
	if (!cert)
		return;
	if (certname_endpoint(cert, d->conf ? d->conf->server.endpoint_names : NULL, uri) ||
	    sscanf(uri, URI_PREFIX "%63[^/]/%*[^/]/%63[^/]/", deployment, class) != 2) {
		doctor_say(d, DOCTOR_WRONG, "you",
			   "biomatch cert endpoint CA OUT biomatch://DEPLOYMENT/SITE/CLASS/NUMBER, "
			   "or add a rule to server.endpoint_names",
			   "the certificate names no endpoint");
	} else {
		doctor_say(d, DOCTOR_GOOD, "you", NULL, "%s", uri);
		if (doctor_is_listed(d, uri))
			doctor_purposes(d, deployment, class);
		if (path == own)
			doctor_administrator(d, cert);
	}
	X509_free(cert);
}

static void doctor_disk(struct doctor *d)
{
	struct statvfs disk;
	uint64_t left;

	if (statvfs(d->conf->store.path, &disk)) {
		doctor_say(d, DOCTOR_WRONG, "disk", "systemd-tmpfiles --create", "%s: %s",
			   d->conf->store.path, strerror(errno));
		return;
	}
	left = (uint64_t)disk.f_bavail * disk.f_frsize;
	if (disk.f_flag & ST_RDONLY)
		doctor_say(d, DOCTOR_WRONG, "disk", "see dmesg; repair the disk and mount it again",
			   "%s is mounted read-only", d->conf->store.path);
	else if (left < LEAST_SPACE || disk.f_favail == 0)
		doctor_say(d, DOCTOR_WRONG, "disk", "free space or enlarge the volume",
			   "%s has %.1f GiB left", d->conf->store.path, ldexp((double)left, -30));
	else
		doctor_say(d, DOCTOR_GOOD, "disk", NULL, "%s has %.1f GiB left",
			   d->conf->store.path, ldexp((double)left, -30));
}

/* The limit of open files of the daemon that runs; 0 where none runs. */
static unsigned long doctor_daemon_files(void)
{
	DIR *processes = opendir("/proc");
	const struct dirent *entry;
	unsigned long files = 0;
	char path[300], line[256];
	FILE *file;

	while (processes && !files && (entry = readdir(processes))) {
		snprintf(path, sizeof(path), "/proc/%s/comm", entry->d_name);
		file = fopen(path, "re");
		if (!file)
			continue;
		if (!fgets(line, sizeof(line), file))
			*line = '\0';
		fclose(file);
		if (strcmp(line, "biomatchd\n"))
			continue;
		snprintf(path, sizeof(path), "/proc/%s/limits", entry->d_name);
		file = fopen(path, "re");
		while (file && fgets(line, sizeof(line), file))
			sscanf(line, "Max open files %lu", &files);
		if (file)
			fclose(file);
	}
	if (processes)
		closedir(processes);
	return files;
}

static void doctor_descriptors(struct doctor *d)
{
	const unsigned long wanted = d->conf->least_connections + CONNECTION_FILES;
	unsigned long files = doctor_daemon_files();

	if (!files)
		return; /* the service's own finding says that it does not run */
	doctor_say(d, files < wanted ? DOCTOR_WRONG : DOCTOR_GOOD, "descriptors",
		   "raise LimitNOFILE with 'systemctl edit biomatchd', or lower "
		   "server.max_connections",
		   "%lu allowed, %lu needed for all connections", files, wanted);
}

/* The daemon listens at an address before the machine has it, and nobody gets there. */
static void doctor_address(struct doctor *d, const char *option, const char *address)
{
	if (doctor_try_address(address) == EADDRNOTAVAIL)
		doctor_say(d, DOCTOR_WRONG, "address",
			   "give the machine that address, or correct the configuration; 'ip "
			   "address' lists those it has",
			   "%s is %s, which this machine does not have", option, address);
}

/* After an upgrade, the former program may still run. */
static void doctor_version(struct doctor *d, const char *host, uint16_t port)
{
	char *text, running[128] = "";
	bool ok;

	if (fetch_page(host, port, "/healthz", WAIT_MS, &text, &ok))
		return;
	if (sscanf(text, "{\"alive\":true,\"version\":\"%127[^\"]", running) == 1 &&
	    strcmp(running, bm_version) != 0)
		doctor_say(
			d, DOCTOR_WARN, "version",
			"systemctl restart biomatchd; if that changes nothing, install both from "
			"one build",
			"the service is %s, and this command %s", running, bm_version);
	free(text);
}

/* Counts the alerts of a name among the first n. */
static size_t doctor_count_alerts(const json_t *alerts, const char *name, size_t n)
{
	size_t count = 0;

	while (n--)
		count += !strcmp(roll_text(json_array_get(alerts, n), "alert"), name);
	return count;
}

/* These are about other machines, or about people. Nothing on this machine is wrong. */
static bool doctor_is_fault(const char *name, const char *severity)
{
	return !strcmp(severity, "critical") && strcmp(name, "BiomatchSiteAway") != 0 &&
	       strcmp(name, "BiomatchTravellersWait") != 0 &&
	       strcmp(name, "BiomatchEndIsNear") != 0;
}

static void doctor_restart(struct doctor *d, const json_t *options)
{
	for (size_t i = 0; i < json_array_size(options); i++)
		doctor_say(d, DOCTOR_WARN, "restart",
			   doctor_has_units(d) ? "systemctl restart biomatchd"
					       : "restart the service",
			   "%s was changed in the file, and waits for a restart",
			   json_string_value(json_array_get(options, i)) ?: "an option");
}

/* What the service itself finds wrong: the verdict of its live page. */
static void doctor_alerts(struct doctor *d, const char *host, uint16_t port)
{
	const char *name, *severity, *summary, *about;
	json_t *status, *alerts, *alert;
	char *text, fix[256], more[48];
	size_t i, alike;
	bool ok;

	if (fetch_page(host, port, "/status", WAIT_MS, &text, &ok))
		return;
	status = ok ? json_loads(text, 0, NULL) : NULL;
	alerts = json_object_get(status, "alerts");
	json_array_foreach(alerts, i, alert)
	{
		if (json_unpack(alert, "{s:s,s:s,s:s,s:s}", "alert", &name, "severity", &severity,
				"summary", &summary, "about", &about))
			continue;
		alike = doctor_count_alerts(alerts, name, json_array_size(alerts));
		if (alike > ALERTS_LISTED && doctor_count_alerts(alerts, name, i))
			continue;
		snprintf(more, sizeof(more), ", and %zu more", alike - 1);
		snprintf(fix, sizeof(fix), "see %.64s in the runbook, http://%.64s:%u/runbook",
			 name, host, port);
		doctor_say(d, doctor_is_fault(name, severity) ? DOCTOR_WRONG : DOCTOR_WARN, "alert",
			   fix, "%s %s%s", summary, about, alike > ALERTS_LISTED ? more : "");
	}
	doctor_traffic(d, json_object_get(status, "traffic"));
	doctor_restart(d, json_object_get(status, "needs_restart"));
	doctor_ends(d, json_object_get(status, "ends"));
	doctor_log_trouble(d, json_string_value(json_object_get(status, "log_trouble")));
	doctor_nodes(d, json_object_get(status, "nodes"));
	doctor_estate(d, json_object_get(status, "estate"));
	json_decref(status);
	free(text);
}

/* A line of the metrics that says that a purpose's sample is too small. */
static void doctor_sample(struct doctor *d, const char *line)
{
	char purpose[64], gallery[65] = "";

	if (strcmp(line + strlen(line) - 2, " 1") != 0 ||
	    sscanf(line, "biomatch_sample_too_small{purpose=\"%63[^\"]\",gallery=\"%64[^\"]",
		   purpose, gallery) < 1)
		return;
	doctor_say(d, DOCTOR_GOOD, "sample", NULL,
		   "purpose %s has %s %s%s to correct its scores, so the stricter rule for small "
		   "galleries applies",
		   purpose, *gallery ? "too few people in gallery" : "seen too few", gallery,
		   *gallery ? "" : "people");
}

/* Checks a line of the metrics that says how close a gallery is to a purpose's limit. */
static void doctor_size(struct doctor *d, const char *line)
{
	char gallery[65], purpose[65], limit[16];
	const char *value = strrchr(line, ' ');
	const double used = value ? strtod(value, NULL) : 0;

	if (used <= SIZE_USED || sscanf(line,
					"biomatch_gallery_size_used_ratio{gallery=\"%64[^\"]\","
					"purpose=\"%64[^\"]\",limit=\"%15[^\"]",
					gallery, purpose, limit) != 3)
		return;
	doctor_say(d, DOCTOR_WARN, "size",
		   strcmp(limit, "calibration") ? "raise the purpose's gallery_size"
						: "raise the purpose's target_fpir; the gallery "
						  "has too few people to be measured for it",
		   "gallery %s has %.0f %% of the references that the %s of purpose %s allows",
		   gallery, 100 * used, limit, purpose);
}

static void doctor_failing_job(struct doctor *d, const struct reading *all,
			       const struct sample *sample)
{
	char job[READING_LABEL_MAX], gallery[READING_LABEL_MAX], reason[READING_LABEL_MAX];
	const char *const labels[] = {"name", job, NULL};
	char last[48] = "none since the start";
	double succeeded;

	reading_label(sample, "name", job);
	reading_label(sample, "gallery", gallery);
	reading_label(sample, "reason", reason);
	succeeded = reading_sum(all, "biomatch_job_last_success_seconds", labels);
	if (succeeded > 0)
		snprintf(last, sizeof(last), "%.0f s ago", fmax((double)time(NULL) - succeeded, 0));
	doctor_say(d, DOCTOR_WARN, "jobs", "see BiomatchJobFails in the runbook",
		   "%s fails with %s%s%s; failures: %.0f, backlog: %.0f, last success: %s", job,
		   reason, *gallery ? " in gallery " : "", gallery,
		   reading_sum(all, "biomatch_job_failures_total", labels),
		   reading_sum(all, "biomatch_job_backlog", labels), last);
}

static void doctor_jobs(struct doctor *d, const struct reading *all)
{
	char job[READING_LABEL_MAX], backlog[512] = "";
	size_t len = 0, jobs = 0;

	for (size_t i = 0; i < all->n; i++) {
		const struct sample *sample = &all->samples[i];

		if (!strcmp(sample->name, "biomatch_job_failing"))
			doctor_failing_job(d, all, sample);
		if (strcmp(sample->name, "biomatch_job_backlog") != 0)
			continue;
		jobs++;
		reading_label(sample, "name", job);
		if (sample->value > 0 && len < sizeof(backlog))
			len += (size_t)snprintf(backlog + len, sizeof(backlog) - len, "%s %s %.0f",
						len ? "," : "; backlog:", job, sample->value);
	}
	if (jobs && reading_sum(all, "biomatch_job_failing", NULL) < 1)
		doctor_say(d, DOCTOR_GOOD, "jobs", NULL, "no background job fails%s", backlog);
}

static void doctor_reading(struct doctor *d, const char *metrics)
{
	char *text = strdup(metrics);

	if (!text || reading_parse(text, &d->metrics))
		return;
	doctor_backups(d, &d->metrics);
	doctor_jobs(d, &d->metrics);
	doctor_log(d, &d->metrics);
	doctor_galleries(d, &d->metrics);
	doctor_feed(d, &d->metrics);
	doctor_camera_faults(d, &d->metrics);
}

static void doctor_samples(struct doctor *d, const char *host, uint16_t port)
{
	char *text, *rest;
	bool ok;

	if (fetch_page(host, port, "/metrics", WAIT_MS, &text, &ok))
		return;
	doctor_reading(d, text);
	for (const char *line = strtok_r(text, "\n", &rest); ok && line;
	     line = strtok_r(NULL, "\n", &rest)) {
		if (strlen(line) > 2)
			doctor_sample(d, line);
		doctor_size(d, line);
	}
	free(text);
}

static void doctor_service(struct doctor *d)
{
	char host[PARSE_HOST_MAX + 1], *text;
	uint16_t port;
	bool ready;

	if (parse_address(d->conf->ops.listen, host, &port) ||
	    fetch_page(*host ? host : "localhost", port, "/readyz", WAIT_MS, &text, &ready)) {
		doctor_say(d, DOCTOR_WRONG, "service",
			   "systemctl start biomatchd; journalctl -u biomatchd says why it ended",
			   "nothing answers at %s; a changed ops.listen or ops.enabled waits for a "
			   "restart",
			   d->conf->ops.listen);
		return;
	}
	text[strcspn(text, "\n")] = '\0';
	doctor_say(d, ready ? DOCTOR_GOOD : DOCTOR_WRONG, "service",
		   "look the reason up in the runbook; journalctl -u biomatchd -p warning", "%s",
		   text);
	free(text);
	doctor_alerts(d, *host ? host : "localhost", port);
	doctor_samples(d, *host ? host : "localhost", port);
	doctor_version(d, *host ? host : "localhost", port);
}

/* Whether the packages' units start at boot; another configuration has no unit that is known. */
static void doctor_boot(struct doctor *d)
{
	static const char *const units[] = {"biomatchd.service", "biomatchd-backup.timer"};
	char missing[128] = "", fix[160];
	size_t len = 0;

	if (!doctor_has_units(d))
		return;
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
		if (!local_run(
			    (const char *[]){"systemctl", "--quiet", "is-enabled", units[i], NULL}))
			len += (size_t)snprintf(missing + len, sizeof(missing) - len, " %s",
						units[i]);
	}
	snprintf(fix, sizeof(fix), "systemctl enable --now%s", missing);
	if (*missing)
		doctor_say(d, DOCTOR_WARN, "boot", fix, "after a reboot this does not start:%s",
			   missing);
	else
		doctor_say(d, DOCTOR_GOOD, "boot", NULL, "the service and its timer start");
}

/* The service's user: whoever owns the store. */
static int doctor_become_service(const char *store, const char *credentials)
{
	const struct passwd *user;
	struct stat st;

	if (stat(store, &st) || chown(credentials, st.st_uid, st.st_gid))
		return -1;
	user = getpwuid(st.st_uid);
	return (user && initgroups(user->pw_name, user->pw_gid)) ||
	       setresgid(st.st_gid, st.st_gid, st.st_gid) ||
	       setresuid(st.st_uid, st.st_uid, st.st_uid);
}

/*
 * Whether the service may read what the configuration names; root may read everything. The keys
 * are systemd's to hand over, so files without content stand for them.
 */
static bool doctor_service_reads(const struct doctor *d, char message[CONF_MESSAGE_LEN])
{
	char credentials[] = "/tmp/biomatch-doctor-XXXXXX", key[2][64];
	struct conf *conf;
	int ends[2], status = 0;
	pid_t pid;

	if (geteuid() || !mkdtemp(credentials))
		return true;
	for (int i = 0; i < 2; i++) {
		snprintf(key[i], sizeof(key[i]), "%s/%s.key", credentials, i ? "audit" : "store");
		(void)!file_write_new(key[i], "", 0, 0644);
	}
	fflush(stdout);
	if (pipe(ends))
		return true;
	pid = fork();
	if (!pid) {
		setenv("CREDENTIALS_DIRECTORY", credentials, 1);
		if (doctor_become_service(d->conf->store.path, credentials) ||
		    !conf_open(d->path, &conf, message))
			_exit(0);
		(void)!write(ends[1], message, strlen(message) + 1);
		_exit(1);
	}
	close(ends[1]);
	if (read(ends[0], message, CONF_MESSAGE_LEN) <= 0)
		*message = '\0';
	close(ends[0]);
	waitpid(pid, &status, 0);
	for (int i = 0; i < 2; i++)
		unlink(key[i]);
	rmdir(credentials);
	return !status;
}

/* The daemon's check would send a refused PIN once more, and tokens lock after a few. */
static bool doctor_token_fails(const struct doctor *d)
{
	char host[PARSE_HOST_MAX + 1];
	struct reading metrics;
	uint16_t port;
	bool fails;

	if (parse_address(d->conf->ops.listen, host, &port) ||
	    fetch_reading(*host ? host : "localhost", port, WAIT_MS, &metrics))
		return false;
	fails = reading_sum(&metrics, "biomatch_token_failing", NULL) > 0;
	reading_deinit(&metrics);
	return fails;
}

/* The daemon's check judges the staged pack, because only the store says which pack is in use. */
static void doctor_repeat_staged(void *ctx, const char *line)
{
	static const char prefix[] = "warning: face.staged: ";

	if (!strncmp(line, prefix, strlen(prefix)))
		doctor_say(ctx, DOCTOR_WARN, "staged pack",
			   "settle this before the cut-over (docs/operate.md)", "%s",
			   line + strlen(prefix));
}

static void doctor_example(struct doctor *d)
{
	if (d->policy && policy_is_example(d->policy))
		doctor_say(
			d, DOCTOR_LACKS, "example",
			"for real people, begin with cards.yaml, doors.yaml or hongkong.yaml, or "
			"write your "
			"own policy (docs/policy.md)",
			"the policy %s is for the tutorials, and a print or a copied file passes "
			"its gates",
			policy_version(d->policy));
}

/* The configuration and what follows from it. */
static void doctor_configuration(struct doctor *d)
{
	char message[CONF_MESSAGE_LEN], said[LOCAL_MESSAGE];
	X509 *cert;

	if (conf_open(d->path, &d->conf, message)) {
		doctor_say(
			d, DOCTOR_WRONG, "configuration",
			geteuid() && strstr(message, strerror(EACCES))
				? "run this with sudo"
				: "correct the file; a new service: biomatch init --policy=NAME; "
				  "missing models: biomatch packs NAME, or biomatch-fetch-models",
			"%s", message);
		return;
	}
	if (!doctor_service_reads(d, message))
		doctor_say(d, DOCTOR_WRONG, "configuration",
			   "give the file the service's group and mode 0640; for the server's key "
			   "and certificate: biomatch renew",
			   "the service's user cannot use it: %s", message);
	else if (doctor_token_fails(d))
		doctor_say(d, DOCTOR_WRONG, "token",
			   "see token_failed in the log; repair the token or the PIN's file",
			   "a key's token does not sign, so the configuration is not checked");
	else if (!local_check_lines(d->path, doctor_repeat_staged, d, said))
		doctor_say(d, DOCTOR_WRONG, "configuration",
			   "correct what is named; missing models: biomatch packs NAME, or "
			   "biomatch-fetch-models",
			   "%s", said);
	else if (strstr(said, " of the policy stays in force: "))
		doctor_say(
			d, DOCTOR_WARN, "configuration",
			"read biomatch reload --dry-run; correct the file, or run biomatch reload "
			"--confirm, or without a certificate biomatchd --accept-policy",
			"%s", said);
	else
		doctor_say(d, DOCTOR_GOOD, "configuration", NULL, "%s", said);
	cert = doctor_certificate(d, "server", d->conf->server.certificate, "biomatch renew");
	X509_free(cert);
	cert = doctor_certificate(d, "CA", d->conf->server.client_ca,
				  "follow 'Replace the CA' in the runbook");
	X509_free(cert);
	doctor_policy(d);
	doctor_example(d);
	doctor_backup_key(d);
	doctor_disk(d);
	doctor_descriptors(d);
	doctor_boot(d);
	doctor_renewal(d);
	doctor_address(d, "server.listen", d->conf->server.listen);
	doctor_address(d, "ops.listen", d->conf->ops.listen);
	doctor_address(d, "officers.listen", d->conf->officers.listen);
	doctor_service(d);
}

static void doctor_conclude(struct doctor *d)
{
	if (*d->lacks)
		doctor_say(d, DOCTOR_WARN, "go live",
			   "run the commands above, and then the doctor again",
			   "not yet; mend: %s%s", d->lacks,
			   d->metrics.n ? ""
					: "; backup, measurement and standby are "
					  "checked once the service runs");
	else if (*d->unseen || !d->metrics.n)
		doctor_say(d, DOCTOR_WARN, "go live",
			   "check that yourself, with the list in border.md",
			   "this machine cannot check: %s",
			   *d->unseen ? d->unseen : "the service's metrics");
	else
		doctor_say(d, DOCTOR_GOOD, "go live", NULL,
			   "the service has all that its policy needs");
}

/* The printed commands have to reach this service, even if an earlier init wrote no profile. */
static void doctor_prepare_commands(struct doctor *d)
{
	const char *profiles = PATH_IN(d->folder, INIT_PROFILES);
	const bool has_administrator = !access(PATH_IN(d->folder, "pki/admin.pem"), F_OK);
	int len = 0;

	if (d->cli->options.config)
		snprintf(d->config_option, sizeof(d->config_option), " --config=%s",
			 QUOTED(d->path));
	if (has_administrator && access(profiles, F_OK))
		len = snprintf(d->caller, sizeof(d->caller), "biomatch init --update%s && ",
			       d->config_option);
	if (has_administrator && d->cli->options.config)
		len += snprintf(d->caller + len, sizeof(d->caller) - (size_t)len,
				"BIOMATCH_PROFILES=%s ", QUOTED(profiles));
	snprintf(d->caller + len, sizeof(d->caller) - (size_t)len, "biomatch");
}

int run_doctor(struct cli *cli)
{
	struct doctor d = {.cli = cli, .path = local_config(&cli->options)};
	char copy[PATH_MAX];

	if (cli->options.json)
		d.findings = json_array();
	snprintf(copy, sizeof(copy), "%s", d.path);
	snprintf(d.folder, sizeof(d.folder), "%s", dirname(copy));
	doctor_prepare_commands(&d);
	doctor_kernel(&d);
	doctor_processor(&d);
	doctor_clock(&d);
	doctor_configuration(&d);
	doctor_identity(&d);
	if (d.policy) {
		doctor_officers(&d);
		doctor_needs(&d);
		policy_close(d.policy);
	}
	doctor_conclude(&d);
	reading_deinit(&d.metrics);
	if (d.conf)
		conf_close(d.conf);
	if (d.findings && json_tell(d.findings))
		return EXIT_LOCAL;
	return d.wrong ? EXIT_NO : EXIT_DONE;
}
