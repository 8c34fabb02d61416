/* The pictures on file of the people whom a case names. The thread must have no transaction. */
#ifndef SERVICE_CASES_ON_FILE_H
#define SERVICE_CASES_ON_FILE_H

#include "cases.h"

bool on_file_may_see(const struct policy_purpose *purpose);
/* Reads the kept picture of the call's subject. The audit entry names the gallery that has it. */
int on_file_read_kept(struct service_call *call, const char *gallery, const char *except,
		      struct bytes *picture, Google__Protobuf__Timestamp **taken) BM_MUST_CHECK;
/* Reads the picture of the case's subject or of a candidate. Anybody else's is denied. */
int on_file_read(struct service_call *call, const Biomatch__V1__Case *found, const char *subject,
		 struct bytes *picture, Google__Protobuf__Timestamp **taken) BM_MUST_CHECK;
/* Reads the picture in place of a pair's capture. It has no length if this caller gets none. */
int on_file_read_pair(struct service_call *call, const Biomatch__V1__Case *found,
		      struct bytes *out) BM_MUST_CHECK;

#endif
