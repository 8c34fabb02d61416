#include "net/wire/typed.h"
#include "protojson.h"

static const ProtobufCServiceDescriptor *const methods_services[] = {WIRE_JSON_SERVICES, NULL};

const ProtobufCMethodDescriptor *protojson_find_method(const char *path)
{
	for (const ProtobufCServiceDescriptor *const *at = methods_services; *at; at++) {
		const size_t len = strlen((*at)->name);

		if (*path == '/' && !strncmp(path + 1, (*at)->name, len) && path[len + 1] == '/')
			return protobuf_c_service_descriptor_get_method_by_name(*at,
										path + len + 2);
	}
	return NULL;
}
