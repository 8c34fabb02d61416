/* Notes the mend that a check proposes for its fault. */
#include <stdarg.h>

#include "option.h"

void policy_propose(struct policy_loader *l, const struct yaml_value *map, const char *key,
		    const char *format, ...)
{
	const struct yaml_value *stated = key ? yaml_find(map, key) : NULL;
	va_list arguments;

	l->mend = (struct policy_mend){.kind = stated ? POLICY_MEND_REPLACE : POLICY_MEND_ADD,
				       .at = stated ?: map,
				       .key = key};
	va_start(arguments, format);
	vsnprintf(l->mend.text, sizeof(l->mend.text), format, arguments);
	va_end(arguments);
}

void policy_propose_removal(struct policy_loader *l, const struct yaml_value *at)
{
	l->mend = (struct policy_mend){.kind = POLICY_MEND_REMOVE, .at = at};
}

void policy_propose_case(struct policy_loader *l, const struct yaml_value *map, const char *kind)
{
	const struct yaml_value *open = yaml_find(yaml_find(map, "cases"), "open");

	if (open)
		policy_propose(l, open, NULL, "%s", kind);
	else
		policy_propose(l, map, "cases", "{open: [%s], keep: 30d, keep_image: portrait}",
			       kind);
}
