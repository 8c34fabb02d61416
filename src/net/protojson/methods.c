#include "biomatch/node/v1/certificate_service.pb-c.h"
#include "biomatch/node/v1/node_service.pb-c.h"
#include "biomatch/node/v1/revocation_service.pb-c.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/analysis_service.pb-c.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "biomatch/v1/liveness_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "biomatch/v1/officer_service.pb-c.h"
#include "biomatch/v1/policy_service.pb-c.h"
#include "biomatch/v1/recovery_service.pb-c.h"
#include "grpc/health/v1/health.pb-c.h"
#include "protojson.h"

const ProtobufCServiceDescriptor *const protojson_services[] = {
	&biomatch__v1__matching_service__descriptor,
	&biomatch__v1__enrolment_service__descriptor,
	&biomatch__v1__analysis_service__descriptor,
	&biomatch__v1__admin_service__descriptor,
	&biomatch__v1__case_service__descriptor,
	&biomatch__v1__lane_service__descriptor,
	&biomatch__v1__liveness_service__descriptor,
	&biomatch__v1__officer_service__descriptor,
	&biomatch__v1__policy_service__descriptor,
	&biomatch__v1__recovery_service__descriptor,
	&biomatch__node__v1__certificate_service__descriptor,
	&biomatch__node__v1__node_service__descriptor,
	&biomatch__node__v1__revocation_service__descriptor,
	&grpc__health__v1__health__descriptor,
	NULL,
};

const ProtobufCMethodDescriptor *protojson_find_method(const char *path)
{
	for (const ProtobufCServiceDescriptor *const *at = protojson_services; *at; at++) {
		const size_t len = strlen((*at)->name);

		if (*path == '/' && !strncmp(path + 1, (*at)->name, len) && path[len + 1] == '/')
			return protobuf_c_service_descriptor_get_method_by_name(*at,
										path + len + 2);
	}
	return NULL;
}
