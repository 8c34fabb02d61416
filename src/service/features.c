#include "features.h"

extern const struct feature standing_feature, admission_feature, decide_feature, admin_feature,
	policy_feature, strictness_feature, register_feature, rates_feature, cases_feature,
	models_feature, nodes_feature, standby_feature, expected_feature, renewals_feature,
	cameras_feature, rehearsal_feature, walk_feature, agreement_feature, officers_feature,
	travellers_feature, commissioning_feature, recovery_feature, roll_feature, feeds_feature,
	revocations_feature, events_feature, outage_feature, next_feature, evidence_feature,
	notices_feature, log_upkeep_feature, certificates_feature, erasures_feature;

/*
 * This is the order in which the features open; deps.mk says which may use which. A feature that
 * writes when it drains comes before the standby, which then ends the streams of changes.
 */
const struct feature *const service_features[] = {
	&standing_feature,      &decide_feature,
	&admission_feature,     &notices_feature,
	&evidence_feature,      &admin_feature,
	&policy_feature,        &strictness_feature,
	&log_upkeep_feature,    &register_feature,
	&rates_feature,         &officers_feature,
	&cases_feature,         &models_feature,
	&nodes_feature,         &agreement_feature,
	&commissioning_feature, &standby_feature,
	&expected_feature,      &renewals_feature,
	&cameras_feature,       &rehearsal_feature,
	&walk_feature,          &travellers_feature,
	&next_feature,          &revocations_feature,
	&certificates_feature,  &roll_feature,
	&feeds_feature,         &events_feature,
	&recovery_feature,      &outage_feature,
	&erasures_feature,      NULL,
};
