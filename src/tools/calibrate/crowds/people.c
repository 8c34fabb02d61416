/* The people whom crowds are learnt from, and their scores by the crowds so far. */
#include <stdlib.h>
#include <string.h>

#include "crowds.h"
#include "match/score/score.h"

static bool crowds_knows(const struct groups *groups, uint32_t label)
{
	for (size_t i = 0; i < groups->n; i++) {
		if (groups->list[i].has[label])
			return true;
	}
	return false;
}

static bool crowds_wants(const struct crowds *c, const struct group *group, bool inside, size_t i)
{
	const uint32_t label = c->people[i].label;

	return inside ? group->has[label] : !group->has[label] && crowds_knows(c->groups, label);
}

size_t crowds_choose(const struct crowds *c, const struct group *group, bool inside, size_t most,
		     uint32_t *out)
{
	size_t all = 0, seen = 0, n = 0;

	for (size_t i = 0; i < c->n; i++)
		all += crowds_wants(c, group, inside, i);
	for (size_t i = 0; i < c->n && n < most; i++) {
		if (crowds_wants(c, group, inside, i) && seen++ * most >= n * all)
			out[n++] = (uint32_t)i;
	}
	return n;
}

float crowds_score(const struct crowds *c, size_t a, size_t b)
{
	const struct crowds_person *one = &c->people[a], *other = &c->people[b];

	return pack_correct(&c->pack, score_dot(one->template, other->template, c->pack.dim),
			    &one->shares, &other->shares, 0);
}

void crowds_place(struct crowds *c)
{
	for (size_t i = 0; i < c->n; i++)
		pack_place(&c->pack, c->axes, c->people[i].template, &c->people[i].shares);
}

int crowds_append(struct crowds *c, struct pack_crowd crowd, const float *axes)
{
	struct pack *pack = &c->pack;
	float *weights = c->weights + 2 * pack->n_axes + pack->n_crowds;

	if (pack->n_crowds == PACK_MAX_CROWDS || pack->n_axes + crowd.n_axes > PACK_MAX_AXES)
		return complain(BM_EINVAL,
				"a pack has room for %d crowds with %d axes; join some groups, or "
				"delete crowds from the manifest",
				PACK_MAX_CROWDS, PACK_MAX_AXES);
	crowd.weights = memcpy(weights, crowd.weights, (2 * crowd.n_axes + 1) * sizeof(float));
	memcpy(c->axes + pack->n_axes * pack->dim, axes, crowd.n_axes * pack->dim * sizeof(float));
	pack->crowds[pack->n_crowds++] = crowd;
	pack->n_axes += crowd.n_axes;
	return 0;
}

int crowds_add(struct crowds *c, float margin, const float *weights, const float *axes,
	       size_t n_axes)
{
	return crowds_append(c, (struct pack_crowd){c->source, weights, n_axes, margin}, axes);
}

int crowds_gather(struct crowds *c, const struct pictures *pictures, const struct looks *looks)
{
	const struct pack_recognisability *gate = &c->pack.recognisability;
	size_t *place = calloc(pictures->n_labels + 1, sizeof(*place)); /* one more; 0 for none */

	c->people = calloc(pictures->n_labels + 1, sizeof(*c->people));
	for (size_t i = 0; place && c->people && i < looks->n; i++) {
		const float *template = looks->templates + i * looks->dim;
		const float seen = looks->list[i].recognisability;
		const uint32_t label = pictures->list[i].label;

		if (!looks->list[i].made || (gate->weights && seen < gate->reference) ||
		    (c->groups->left_out && c->groups->left_out[label]))
			continue;
		if (!place[label]) {
			c->people[c->n] = (struct crowds_person){
				.template = template,
				.label = label,
				.recognisability = seen,
			};
			place[label] = ++c->n;
		} else if (!c->people[place[label] - 1].mate) {
			c->people[place[label] - 1].mate = template;
		}
	}
	if (!place)
		return BM_ENOMEM;
	free(place);
	return c->people ? 0 : BM_ENOMEM;
}
