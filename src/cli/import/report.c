#include "report.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <unistr.h>

#include "base/text/csv.h"

/* FOLDER.enrol.jsonl beside the folder; returns its length, or -1. */
static int report_name_of_folder(const char *folder, char out[PATH_MAX])
{
	size_t len = strlen(folder);
	char real[PATH_MAX];

	while (len > 1 && folder[len - 1] == '/')
		len--;
	if (folder[len - 1] != '.')
		return snprintf(out, PATH_MAX, "%.*s.enrol.jsonl", (int)len, folder);
	return realpath(folder, real) ? snprintf(out, PATH_MAX, "%s.enrol.jsonl", real) : -1;
}

static int report_name(const struct options *o, char out[PATH_MAX])
{
	const char *dot = o->list ? strrchr(basename(o->list), '.') : NULL;
	int len;

	if (o->report)
		len = snprintf(out, PATH_MAX, "%s", o->report);
	else if (o->list)
		len = snprintf(out, PATH_MAX, "%.*s.report.csv",
			       dot ? (int)(dot - o->list) : PATH_MAX, o->list);
	else
		len = report_name_of_folder(o->args[1], out);
	if (len >= PATH_MAX)
		errno = ENAMETOOLONG;
	return len < 0 || len >= PATH_MAX ? BM_EIO : 0;
}

static bool report_is_file(const struct report *report, const char *path)
{
	struct stat a, b;

	return !stat(report->path, &a) && !stat(path, &b) && a.st_dev == b.st_dev &&
	       a.st_ino == b.st_ino;
}

/* Looks at the first line of a folder's report, and ends the last if a run was killed in it. */
static void report_continue(struct report *report, int fd)
{
	const off_t size = lseek(fd, 0, SEEK_END);
	char first[PATH_MAX] = "", last;

	if (size <= 0 || pread(fd, first, sizeof(first) - 1, 0) <= 0)
		return;
	first[strcspn(first, "\n")] = '\0';
	report->is_former = strstr(first, "\"request_id\":") && !strstr(first, "\"encounter\":");
	if (pread(fd, &last, 1, size - 1) == 1 && last != '\n')
		fputc('\n', report->file);
}

static int report_create(struct report *report)
{
	int fd = open(report->path,
		      O_RDWR | O_CREAT | O_CLOEXEC | (report->is_list ? O_TRUNC : O_APPEND), 0600);

	if (fd < 0)
		return BM_EIO;
	report->file = fdopen(fd, "w");
	if (!report->file) {
		close(fd);
		return BM_EIO;
	}
	if (report->is_list)
		fprintf(report->file,
			CSV_BYTE_ORDER_MARK "file,subject,captured,type,site,row,outcome,reason,"
					    "message,captured_from,encounter%s\n",
			report->has_expiry ? ",keep-until" : "");
	else
		report_continue(report, fd);
	return report_flush(report);
}

int report_open(struct report *report, const struct cli *cli, const struct roster *list)
{
	const struct options *o = &cli->options;
	char message[PATH_MAX + 128];
	const struct failure failure = {.message = message,
					.hint = "name another file with --report"};
	int error;

	*report = (struct report){.is_list = list != NULL,
				  .has_expiry = list && roster_has_expiry(list)};
	if (o->dry_run && !o->report)
		return EXIT_DONE;
	error = report_name(o, report->path);
	if (!error && o->list && report_is_file(report, o->list)) {
		snprintf(message, sizeof(message), "the report would overwrite the list");
		return cli_fail(cli, EXIT_USAGE, &failure);
	}
	if (!error && !report_create(report))
		return EXIT_DONE;
	snprintf(message, sizeof(message), "cannot open the report %s: %m", report->path);
	return cli_fail(cli, EXIT_LOCAL, &failure);
}

/* The time of capture in a form that cannot be misread; else as it was written. */
static const char *report_date(const struct item *item, char out[32])
{
	const Google__Protobuf__Timestamp time = {.seconds = item->captured_s};

	if (item->dated == DATED_NOT_YET || item->dated == DATED_TODAY)
		return item->written_date;
	time_format(&time, out);
	return out;
}

static const char *report_expiry(const struct item *item, char out[32])
{
	if (!item->expires_s)
		return item->written_expiry;
	time_format(&(Google__Protobuf__Timestamp){.seconds = item->expires_s}, out);
	return out;
}

/* A name that is not UTF-8 would make the whole report unreadable. */
static void report_write_name(FILE *out, const char *name)
{
	uint8_t text[PATH_MAX];
	const uint8_t *bad;

	snprintf((char *)text, sizeof(text), "%s", name);
	while ((bad = u8_check(text, u8_strlen(text))))
		text[bad - text] = '?';
	csv_write_text(out, (const char *)text, ',');
}

static void report_add_row(const struct report *report, const struct item *item)
{
	FILE *out = report->file;
	char date[32];

	report_write_name(out, item->file);
	csv_write_text(out, item->subject, ',');
	csv_write_text(out, report_date(item, date), ',');
	csv_write_text(out, item->type, ',');
	csv_write_text(out, item->site, ',');
	fprintf(out, "%.0zu,%s,%s,", item->row, outcome_name(item->outcome), item->reason);
	csv_write_text(out, item->message, ',');
	fprintf(out, "%s,", dated_name(item->dated));
	csv_write_text(out, item->encounter, report->has_expiry ? ',' : '\n');
	if (report->has_expiry)
		csv_write_text(out, report_expiry(item, date), '\n');
}

static int report_add_line(FILE *out, const struct item *item)
{
	json_t *line = json_pack("{s:o, s:s, s:s, s:s, s:s*, s:o*, s:s*}", "file",
				 text_json(item->file), "encounter", item->encounter, "request_id",
				 item->request_id, "outcome", outcome_name(item->outcome), "reason",
				 *item->reason ? item->reason : NULL, "message",
				 *item->message ? text_json(item->message) : NULL, "captured_from",
				 item->dated ? dated_name(item->dated) : NULL);
	int error;

	if (!line)
		return BM_ENOMEM;
	error = json_dumpf(line, out, JSON_COMPACT) || fputc('\n', out) == EOF ? BM_EIO : 0;
	json_decref(line);
	return error;
}

int report_add(const struct report *report, const struct item *item)
{
	const bool is_news =
		*item->reason ||
		(item->outcome == OUTCOME_EXISTS ? item->sent : item->outcome != OUTCOME_NOT_DONE);

	if (!report->file)
		return 0;
	if (!report->is_list)
		return is_news ? report_add_line(report->file, item) : 0;
	report_add_row(report, item);
	return ferror(report->file) ? BM_EIO : 0;
}

int report_flush(const struct report *report)
{
	return report->file && fflush(report->file) ? BM_EIO : 0;
}

int report_close(struct report *report)
{
	FILE *file = report->file;

	report->file = NULL;
	return file && fclose(file) ? BM_EIO : 0;
}
