/* Generated from src/service/cases/reasons.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "reasons.h"

#pragma GCC diagnostic error "-Wswitch"
/* NOLINTBEGIN(bugprone-branch-clone): rows may be equal. */

struct case_reason case_reason_row(Biomatch__V1__Reason value)
{
	switch (value) {
	case BIOMATCH__V1__REASON__REASON_UNSPECIFIED:
		return (struct case_reason){QUESTION(DUPLICATE), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_NO_FACE:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_EMPTY};
	case BIOMATCH__V1__REASON__REASON_SEVERAL_FACES:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_POOR};
	case BIOMATCH__V1__REASON__REASON_FACE_TOO_SMALL:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_POOR};
	case BIOMATCH__V1__REASON__REASON_NO_REFERENCE:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_REFERENCE_EXPIRED:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_FACE_INCOMPLETE:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_POOR};
	case BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK:
		return (struct case_reason){QUESTION(LIVE), CASE_ATTACK};
	case BIOMATCH__V1__REASON__REASON_FRAMES_DIFFER:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_ATTEMPTS_EXCEEDED:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_UNSEEN};
	case BIOMATCH__V1__REASON__REASON_LOW_QUALITY:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_POOR};
	case BIOMATCH__V1__REASON__REASON_NOT_A_PORTRAIT:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_POOR};
	case BIOMATCH__V1__REASON__REASON_UNCERTAIN:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_FACE_NOT_RECOGNISABLE:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_POOR};
	case BIOMATCH__V1__REASON__REASON_OTHER_FITS_BETTER:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_UNDER_AGE:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_REFERENCE_TOO_OLD:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_FACES_DIFFER:
		return (struct case_reason){QUESTION(FURTHER_FACE), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_NEWER_CAPTURE:
		return (struct case_reason){QUESTION(FURTHER_FACE), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_CAPTURE_NOT_FRESH:
		return (struct case_reason){QUESTION(LIVE), CASE_ATTACK};
	case BIOMATCH__V1__REASON__REASON_LIVENESS_NOT_JUDGED:
		return (struct case_reason){QUESTION(LIVE), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_MORPH_SUSPECTED:
		return (struct case_reason){QUESTION(APPLICATION), CASE_ATTACK};
	case BIOMATCH__V1__REASON__REASON_PHOTOGRAPH_DIFFERS:
		return (struct case_reason){QUESTION(APPLICATION), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_EARLIER_FINDING:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_DUPLICATE:
		return (struct case_reason){QUESTION(DUPLICATE), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_DOCUMENT_NEEDED:
		return (struct case_reason){QUESTION(APPLICATION), CASE_UNSEEN};
	case BIOMATCH__V1__REASON__REASON_DOCUMENT_UNTRUSTED:
		return (struct case_reason){QUESTION(APPLICATION), CASE_DOUBT};
	case BIOMATCH__V1__REASON__REASON_NOT_MATCHED:
		return (struct case_reason){QUESTION(SAME_PERSON), CASE_MISSED};
	case _BIOMATCH__V1__REASON_IS_INT_SIZE:
		break;
	}
	return (struct case_reason){QUESTION(SAME_PERSON), CASE_DOUBT};
}

struct case_question case_question_row(Biomatch__V1__CaseQuestion value)
{
	switch (value) {
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_UNSPECIFIED:
		return (struct case_question){0};
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_SAME_PERSON:
		return (struct case_question){"Is this the person on file?", {FINDING(SAME), FINDING(DIFFERENT), FINDING(ATTACK), FINDING(UNDECIDED)}};
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_LIVE:
		return (struct case_question){"Is this a live person, and the one on file?", {FINDING(SAME), FINDING(DIFFERENT), FINDING(ATTACK), FINDING(UNDECIDED)}};
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_NOBODY_ON_FILE:
		return (struct case_question){"Nobody is on file. What happens to this person?", {FINDING(ENROL), FINDING(TURNED_AWAY), FINDING(ATTACK), FINDING(UNDECIDED)}};
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_DUPLICATE:
		return (struct case_question){"Is the applicant this person on file?", {FINDING(SAME), FINDING(NEW_DOCUMENT), FINDING(DIFFERENT), FINDING(UNDECIDED)}};
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_PAIR:
		return (struct case_question){"Do these two ids belong to one person?", {FINDING(SAME), FINDING(NEW_DOCUMENT), FINDING(DIFFERENT), FINDING(UNDECIDED)}};
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_FURTHER_FACE:
		return (struct case_question){"Does the new face belong to the person on file?", {FINDING(SAME), FINDING(DIFFERENT), FINDING(FILE_WRONG), FINDING(UNDECIDED)}};
	case BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_APPLICATION:
		return (struct case_question){"Does the photograph show the applicant and nobody else?", {FINDING(SAME), FINDING(DIFFERENT), FINDING(UNDECIDED)}};
	case _BIOMATCH__V1__CASE_QUESTION_IS_INT_SIZE:
		break;
	}
	return (struct case_question){0};
}
/* NOLINTEND(bugprone-branch-clone) */
