/* The request of enrol, for one file and for a folder. */
#include "cli/cli.h"

const struct method enrol_method = {WIRE_RPC(EnrolmentService, Enrol)};

void enrolment_init(struct enrolment *e, const struct options *o, const char *subject,
		    struct probe *probe)
{
	*e = (struct enrolment){BIOMATCH__V1__ENROL_REQUEST__INIT, BIOMATCH__V1__ENCOUNTER__INIT,
				GOOGLE__PROTOBUF__TIMESTAMP__INIT,
				GOOGLE__PROTOBUF__TIMESTAMP__INIT, ""};
	if (o->types.n)
		e->encounter.encounter_type = o->types.items[0];
	if (o->sites.n)
		e->encounter.site = o->sites.items[0];
	e->captured.seconds = o->captured_s;
	e->expires.seconds = o->expires_s;
	e->encounter.captured_at = o->captured_s ? &e->captured : NULL;
	e->encounter.expires_at = o->expires_s ? &e->expires : NULL;
	e->message.purpose = (char *)o->purpose;
	e->message.gallery = o->args[0];
	e->message.subject_id = (char *)subject;
	e->message.encounter = &e->encounter;
	e->message.reference = &probe->message;
	e->message.refuse_duplicates = o->refuse_duplicates;
}
