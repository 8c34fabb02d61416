/*
 * Templates made to order under the service's own seal: what somebody with a
 * certificate could send who knows how embeddings are made.
 */
#ifndef TESTS_FORGED_H
#define TESTS_FORGED_H

#include "loopback.h"

#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"

/* A template that was never a picture's, under the service's own seal. */
struct forged {
	Biomatch__V1__Template template;
	Biomatch__V1__Probe probe;
	uint8_t sealed[(PACK_MAX_DIM + 1) * sizeof(float) + KEYS_SEAL_OVERHEAD];
};

static void forge(const struct loopback *l, struct forged *f, const float *embedding)
{
	float sealed[PACK_MAX_DIM + 1];
	struct bytes plain = {(const uint8_t *)sealed, (l->pack->dim + 1) * sizeof(float)};
	struct bytes context = {l->pack->digest, PACK_SHA256_LEN};

	/* As recognisable as can be. */
	memcpy(sealed, embedding, l->pack->dim * sizeof(float));
	sealed[l->pack->dim] = 1;
	f->template = (Biomatch__V1__Template)BIOMATCH__V1__TEMPLATE__INIT;
	f->probe = (Biomatch__V1__Probe)BIOMATCH__V1__PROBE__INIT;
	assert_int_equal(keys_seal(l->keys, KEYS_TEMPLATE, context, plain, f->sealed), 0);
	f->template.model = (char *)(uintptr_t)l->pack->model;
	f->template.data = (ProtobufCBinaryData){plain.len + KEYS_SEAL_OVERHEAD, f->sealed};
	f->probe.kind_case = BIOMATCH__V1__PROBE__KIND_TEMPLATE;
	f->probe.template_ = &f->template;
}

static inline void draw(float *out, size_t dim, uint64_t *seed)
{
	for (size_t i = 0; i < dim; i++) {
		double sum = -2;

		for (int j = 0; j < 4; j++) {
			*seed = *seed * UINT64_C(6364136223846793005) +
				UINT64_C(1442695040888963407);
			sum += (double)(*seed >> 33) / (double)(1u << 31);
		}
		out[i] = (float)sum;
	}
	assert_int_equal(score_normalise(out, dim), 0);
}

/* Enrols a subject in the gallery "people", which is made where there is none. */
static void enrol_as(struct loopback *l, const char *subject, const float *embedding)
{
	Biomatch__V1__CreateGalleryRequest create = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	struct forged f;
	struct exchange x = {0};

	create.purpose = (char *)"office";
	create.request_id = create.name = (char *)"people";
	exchange_call(l, &x, "/biomatch.v1.AdminService/CreateGallery", LOOPBACK_ADMIN,
		      &create.base, &biomatch__v1__create_gallery_response__descriptor);
	assert_int_equal(x.status, GRPC_OK);
	exchange_close(&x);
	forge(l, &f, embedding);
	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.request_id = request.subject_id = (char *)(uintptr_t)subject;
	request.reference = &f.probe;
	exchange_call(l, &x, "/biomatch.v1.EnrolmentService/Enrol", LOOPBACK_LANE, &request.base,
		      &biomatch__v1__enrol_response__descriptor);
	assert_int_equal(x.status, GRPC_OK);
	exchange_close(&x);
}

static inline void enrol(struct loopback *l, const float *embedding)
{
	enrol_as(l, "victim", embedding);
}

/* A lane's search; NULL where it is refused. */
static inline const Biomatch__V1__IdentifyResponse *
identify_for(struct loopback *l, struct exchange *x, const char *purpose, char **galleries,
	     size_t n, const float *face)
{
	Biomatch__V1__IdentifyRequest request = BIOMATCH__V1__IDENTIFY_REQUEST__INIT;
	struct forged f;

	forge(l, &f, face);
	request.purpose = (char *)(uintptr_t)purpose;
	request.galleries = galleries;
	request.n_galleries = n;
	request.probe = &f.probe;
	return exchange_call(l, x, "/biomatch.v1.MatchingService/Identify", LOOPBACK_LANE,
			     &request.base, &biomatch__v1__identify_response__descriptor);
}

#endif
