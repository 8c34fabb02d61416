/* BulkEnrol reads the bytes of each BulkEnrolRequest as an EnrolRequest. */
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "fields.h"

static bool has_field(const ProtobufCMessageDescriptor *type, const ProtobufCFieldDescriptor *like)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field(type, like->id);

	return field && !strcmp(field->name, like->name) && field->type == like->type &&
	       field->label == like->label && field->flags == like->flags &&
	       field->descriptor == like->descriptor;
}

static void test_requests_have_the_same_fields(void **state)
{
	const ProtobufCMessageDescriptor *one = WIRE_REQUEST(Enrol),
					 *bulk = WIRE_REQUEST(BulkEnrol);
	struct fields_exemption only_in_enrol[] = {
		{"can_resend", "it has no effect on a stream", 0},
		{"session", "a program sends a stream, and no officer at a desk", 0},
		{0},
	};

	(void)state;
	FIELDS_EACH (field, bulk) {
		if (!has_field(one, field))
			fields_complain(bulk, field,
					"needs the same number, name and type in EnrolRequest");
	}
	FIELDS_EACH (field, one) {
		if (!has_field(bulk, field) && !fields_is_listed(only_in_enrol, one, field))
			fields_complain(one, field,
					"needs the same number, name and type in BulkEnrolRequest");
	}
	fields_conclude(only_in_enrol);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_requests_have_the_same_fields),
	};

	return cmocka_run_group_tests_name("bulk_request", tests, NULL, NULL);
}
