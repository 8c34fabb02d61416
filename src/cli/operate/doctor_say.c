/* What all checks of the doctor use. */
#include <errno.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/parse.h"
#include "base/utc.h"
#include "cli/certs/cert.h"
#include "doctor.h"
#include "policy/members.h"
#include "policy/needs.h"

#define DOCTOR_TEXT_LEN (LOCAL_MESSAGE + 1024)

/* Adds a part to a list of the form "one, two", unless it is there. */
static void doctor_note(char list[DOCTOR_LIST_LEN], const char *part)
{
	const size_t len = strlen(list), part_len = strlen(part);

	for (const char *at = list; *at; at += strcspn(at, ","), at += strspn(at, ", ")) {
		if (strcspn(at, ",") == part_len && !strncmp(at, part, part_len))
			return;
	}
	snprintf(list + len, DOCTOR_LIST_LEN - len, "%s%s", len ? ", " : "", part);
}

/* A finding continues on lines that are indented, as the faults of a policy are. */
static void doctor_clean(char *text, char out[DOCTOR_TEXT_LEN])
{
	size_t len = 0;

	for (char *end; (end = strstr(text, "\n  ")); text = end + 1) {
		*end = '\0';
		text_clean(text, out + len, DOCTOR_TEXT_LEN - len);
		len += strlen(out + len);
		out[len++] = '\n';
	}
	text_clean(text, out + len, DOCTOR_TEXT_LEN - len);
}

void doctor_say(struct doctor *d, enum verdict verdict, const char *part, const char *fix,
		const char *format, ...)
{
	const char *word = verdict == DOCTOR_WRONG ? "WRONG" : verdict ? "warn" : "good";
	char text[DOCTOR_TEXT_LEN], clean[DOCTOR_TEXT_LEN];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	doctor_clean(text, clean);
	d->wrong = d->wrong || verdict == DOCTOR_WRONG;
	if (verdict >= DOCTOR_UNSEEN)
		doctor_note(verdict == DOCTOR_UNSEEN ? d->unseen : d->lacks, part);
	if (d->findings) {
		json_array_append_new(d->findings,
				      json_pack("{s:s,s:s,s:o,s:o*}", "part", part, "verdict", word,
						"found", text_json(clean), "fix",
						verdict && fix ? text_json(fix) : NULL));
		return;
	}
	printf("%-6s %-14s %s\n", word, part, clean);
	if (verdict && fix)
		printf("%-6s %-14s do: %s\n", "", "", fix);
}

const char *doctor_fix(struct doctor *d, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(d->fix, sizeof(d->fix), format, args);
	va_end(args);
	return d->fix;
}

const char *doctor_fix_with(struct doctor *d, enum policy_operation operation, const char *format,
			    ...)
{
	int len = 0;
	va_list args;

	if (d->policy && !policy_first_user(d->policy, operation))
		len = snprintf(d->fix, sizeof(d->fix),
			       "no purpose allows the operation %s yet; add it to one, and then: ",
			       policy_operation_name(operation));
	va_start(args, format);
	vsnprintf(d->fix + len, sizeof(d->fix) - (size_t)len, format, args);
	va_end(args);
	return d->fix;
}

const char *doctor_then_restart(const struct doctor *d)
{
	return doctor_has_units(d) ? " && systemctl restart biomatchd"
				   : "  # then restart biomatchd";
}

const char *doctor_purpose(const struct doctor *d, enum policy_operation operation,
			   const char *gallery)
{
	char administrator[POLICY_URI_LEN];
	size_t n;
	const struct policy_purpose *all = policy_purposes(d->policy, &n), *found;
	const struct policy_purpose *any = policy_first_user(d->policy, operation);

	if (!policy_find_administrator(d->policy, administrator))
		n = 0;
	for (size_t i = 0; i < n; i++) {
		if (!policy_decide(d->policy, administrator, all[i].name, operation, gallery,
				   &found))
			return found->name;
	}
	return any ? any->name : "PURPOSE";
}

bool doctor_has_units(const struct doctor *d)
{
	return !d->cli->options.config && !access("/run/systemd/system", F_OK);
}

/* With SO_REUSEADDR, the trial cannot keep a daemon that starts from its port. */
int doctor_try_address(const char *address)
{
	struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM}, *at;
	char host[PARSE_HOST_MAX + 1];
	int fd, error = 0;
	uint16_t port;

	if (!address || parse_address(address, host, &port) ||
	    getaddrinfo(*host ? host : "0.0.0.0", strrchr(address, ':') + 1, &hints, &at))
		return EINVAL;
	fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) ||
	    bind(fd, at->ai_addr, at->ai_addrlen))
		error = errno;
	if (fd >= 0)
		close(fd);
	freeaddrinfo(at);
	return error || port ? error : EINVAL;
}

X509 *doctor_certificate(struct doctor *d, const char *part, const char *path, const char *fix)
{
	X509 *cert = cert_read_file(path);
	int days = 0, seconds = 0, all_days = 0, all_seconds = 0;
	bool is_soon;
	char text[UTC_SIZE];

	if (!cert) {
		doctor_say(d, DOCTOR_WRONG, part, fix, "%s cannot be read as a certificate", path);
		return NULL;
	}
	utc_format_day(utc_from_asn1(X509_get0_notAfter(cert)), text);
	ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(cert));
	ASN1_TIME_diff(&all_days, &all_seconds, X509_get0_notBefore(cert),
		       X509_get0_notAfter(cert));
	is_soon = cert_ends_soon((int64_t)days * CLOCK_DAY_S + seconds,
				 (int64_t)all_days * CLOCK_DAY_S + all_seconds);
	if (X509_cmp_current_time(X509_get0_notBefore(cert)) > 0)
		doctor_say(d, DOCTOR_WRONG, part, "set this machine's clock, or wait",
			   "%s is not valid yet", path);
	else if (days < 0 || seconds < 0)
		doctor_say(d, DOCTOR_WRONG, part, fix, "%s ended on %s", path, text);
	else
		doctor_say(d, is_soon ? DOCTOR_WARN : DOCTOR_GOOD, part, fix,
			   "%s ends on %s, in %d days", path, text, days);
	return cert;
}
