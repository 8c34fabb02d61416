/* health, reload, version. */
#include <stdio.h>

#include "base/version.h"
#include "cli/cli.h"
#include "grpc/health/v1/health.pb-c.h"
#include "policy/review.h"

static const struct method check_method = {WIRE_RPC(Health, Check)};

static const struct method reload_method = {WIRE_RPC(AdminService, Reload), .missing_is_no = true};

static const struct method preview_method = {WIRE_RPC(AdminService, PreviewReload),
					     .missing_is_no = true};

int run_health(struct cli *cli)
{
	Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
	const Grpc__Health__V1__HealthCheckResponse *response;
	const ProtobufCEnumDescriptor *type =
		&grpc__health__v1__health_check_response__serving_status__descriptor;
	ProtobufCMessage *reply;
	int result = cli_call(cli, &check_method, &request.base, &reply);
	bool serving;

	if (result)
		return result;
	response = WIRE_AS(Grpc__Health__V1__HealthCheckResponse, reply);
	serving = response->status ==
		  GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING;
	if (cli->options.json)
		result = print_json(reply);
	else
		print_fact("status", "%s", enum_text(type, (int)response->status, ""));
	return result ? result : serving ? EXIT_DONE : EXIT_SERVICE;
}

/* A refused policy has a further line for each further fault. */
static void health_print_part(const Biomatch__V1__ReloadedPart *part, bool is_dry_run)
{
	const size_t first = strcspn(part->message, "\n");
	const char *taken = part->n_needs_restart ? "read, but not all of it applies" : "taken";
	char line[POLICY_LINE_LEN], clean[4 * POLICY_LINE_LEN];

	print_fact(part->part, "%s%s%.*s", is_dry_run ? "would be " : "",
		   part->taken ? taken : "refused: ", (int)first, part->message);
	if (part->message[first]) {
		print_lines(part->message + first + 1, stdout);
		putchar('\n');
	}
	for (size_t i = 0; i < part->n_needs_restart; i++) {
		text_clean(part->needs_restart[i], clean, sizeof(clean));
		printf("  %s waits for a restart\n", clean);
	}
	for (const char *at = part->review; *at;) {
		text_clean(policy_review_line(&at, line), clean, sizeof(clean));
		printf("  %s\n", clean);
	}
}

static int health_report_parts(const struct cli *cli, const ProtobufCMessage *reply,
			       Biomatch__V1__ReloadedPart *const *parts, size_t n)
{
	const int result = cli->options.json ? print_json(reply) : EXIT_DONE;
	bool all = true;

	for (size_t i = 0; i < n; i++) {
		all = all && parts[i]->taken;
		if (!cli->options.json)
			health_print_part(parts[i], cli->options.dry_run);
	}
	return result ? result : all ? EXIT_DONE : EXIT_SERVICE;
}

static int health_preview_reload(struct cli *cli)
{
	Biomatch__V1__PreviewReloadRequest request = BIOMATCH__V1__PREVIEW_RELOAD_REQUEST__INIT;
	const Biomatch__V1__PreviewReloadResponse *response;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.force = cli->options.force;
	request.confirm = cli->options.confirm;
	result = cli_call(cli, &preview_method, &request.base, &reply);
	if (result)
		return result;
	response = WIRE_AS(PreviewReloadResponse, reply);
	result = health_report_parts(cli, reply, response->parts, response->n_parts);
	if (!cli->options.json)
		print_fact("dry run", "nothing was changed");
	return result;
}

int run_reload(struct cli *cli)
{
	Biomatch__V1__ReloadRequest request = BIOMATCH__V1__RELOAD_REQUEST__INIT;
	const Biomatch__V1__ReloadResponse *response;
	ProtobufCMessage *reply;
	int result;

	if (cli->options.dry_run)
		return health_preview_reload(cli);
	request.purpose = (char *)cli->options.purpose;
	request.force = cli->options.force;
	request.confirm = cli->options.confirm;
	result = cli_call(cli, &reload_method, &request.base, &reply);
	if (result)
		return result;
	response = WIRE_AS(ReloadResponse, reply);
	result = health_report_parts(cli, reply, response->parts, response->n_parts);
	if (!cli->options.json)
		print_receipt(response->receipt);
	return result;
}

int run_version(struct cli *cli)
{
	if (cli->options.json)
		return json_tell(json_pack("{s:s}", "version", bm_version));
	printf("biomatch %s\n", bm_version);
	return EXIT_DONE;
}
