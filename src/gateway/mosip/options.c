#include "options.h"

#include <stdio.h>
#include <string.h>

#include "base/conf/table.h"
#include "base/file.h"

#define OPTION(section, key, kind, ...)                                                            \
	{                                                                                          \
#section, #key, CONF_##kind, offsetof(struct mosip_options, section.key),          \
			__VA_ARGS__                                                                \
	}

static const struct conf_option mosip_option_table[] = {
	OPTION(broker, address, LISTEN, "localhost:61613", NULL, NULL),
	OPTION(broker, tls, BOOL, "false", NULL, NULL),
	OPTION(broker, ca, FILE_MAYBE, "", NULL, NULL),
	OPTION(broker, user, TEXT_MAYBE, "", NULL, NULL),
	OPTION(broker, password, FILE_MAYBE, "", NULL, NULL),
	OPTION(broker, inbound, TEXT, "/queue/mosip-to-abis", NULL, NULL),
	OPTION(broker, outbound, TEXT, "/queue/abis-to-mosip", NULL, NULL),
	OPTION(broker, prefetch, COUNT, "100", "1", "1000"),
	OPTION(broker, heartbeat, DURATION, "10s", "1s", "10m"),
	OPTION(datashare, allow, TEXT, NULL, NULL, NULL),
	OPTION(datashare, ca, FILE_MAYBE, "", NULL, NULL),
	OPTION(datashare, key, FILE_MAYBE, "", NULL, NULL),
	OPTION(datashare, login, TEXT_MAYBE, "", NULL, NULL),
	OPTION(datashare, app, TEXT, "regproc", NULL, NULL),
	OPTION(datashare, client, TEXT, "mosip-abis-client", NULL, NULL),
	OPTION(datashare, secret, FILE_MAYBE, "", NULL, NULL),
	OPTION(datashare, timeout, DURATION, "30s", "100ms", "10m"),
	OPTION(datashare, max_size, SIZE, "32MiB", "64KiB", "256MiB"),
	ENDPOINT_SERVICE_OPTIONS(mosip_options, "mosip"),
	OPTION(data, gallery, TEXT, "people", NULL, NULL),
	OPTION(ops, listen, LISTEN, "127.0.0.1:8448", NULL, NULL),
	OPTION(log, level, LEVEL, "info", NULL, NULL),
};

#define MAX_SECRET 1024

static int mosip_options_check(const struct conf_table *table)
{
	const struct mosip_options *o = table->values;

	if (o->datashare.login && !o->datashare.secret)
		return conf_refuse(table, "datashare", "login",
				   "datashare.login needs datashare.secret");
	return 0;
}

static const struct conf_schema mosip_option_schema = {
	.options = mosip_option_table,
	.n = sizeof(mosip_option_table) / sizeof(mosip_option_table[0]),
	.size = sizeof(struct mosip_options),
	.check = mosip_options_check,
};

int mosip_options_open(const char *path, struct mosip_options **out,
		       char message[ENDPOINT_MESSAGE_LEN])
{
	return conf_table_read(&mosip_option_schema, path, (void **)out, message);
}

int mosip_options_read_secret(const char *path, const char *option, char **out, char message[256])
{
	uint8_t *text;
	size_t len;

	if (file_read(path, MAX_SECRET, &text, &len)) {
		snprintf(message, 256, "%s: %.180s cannot be read", option, path);
		return BM_ECONF;
	}
	*out = (char *)text;
	(*out)[strcspn(*out, "\r\n")] = '\0';
	return 0;
}

void mosip_options_close(struct mosip_options *options)
{
	conf_table_free(&mosip_option_schema, options);
}

_Static_assert(ENDPOINT_MESSAGE_LEN == YAML_MESSAGE_LEN, "the message is handed through");
