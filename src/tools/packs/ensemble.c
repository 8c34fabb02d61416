/* Installs the liveness networks of config/packs/liveness in a pack. */
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "packs.h"
#include "tools/calibrate/import/import.h"
#include "tools/hub/hub.h"

struct ensemble {
	const struct known *known;
	const struct install_options *options;
	const char *pack;
	struct models networks;
	uint8_t digests[PACK_MAX_LIVENESS][PACK_SHA256_LEN];
	char why[HUB_MESSAGE_LEN]; /* a network is missing */
};

static void ensemble_collect(const struct ensemble *e, struct models *models)
{
	char base[PATH_MAX];

	models_collect(models, e->pack);
	models_collect(models, known_place(e->known, e->known->base, e->known->packs_dir, base));
	models_collect(models, e->known->models);
	if (e->options->source)
		models_collect(models, e->options->source);
}

static void ensemble_download(struct ensemble *e, const struct yaml_value *recipe,
			      struct models *weights)
{
	const struct hub_options options = {e->options->patience_s, true};
	const char *mirror = getenv("BIOMATCH_LIVENESS_MIRROR");
	struct hub_file file = {0};

	snprintf(file.name, sizeof(file.name), "%s", yaml_find_text(recipe, "file"));
	snprintf(file.sha256, sizeof(file.sha256), "%s", yaml_find_text(recipe, "sha256"));
	if (e->options->source && !e->options->may_use_hub)
		snprintf(e->why, sizeof(e->why), "%s does not have %s, or the file is damaged",
			 e->options->source, file.name);
	else if (!hub_download_from(mirror && *mirror ? mirror : yaml_find_text(recipe, "folder"),
				    &file, &options, e->why))
		models_collect(weights, file.path);
}

/* Makes a network from the weights that its makers publish. */
static void ensemble_convert(struct ensemble *e, const struct yaml_value *recipe)
{
	const struct yaml_value *graph = yaml_find(recipe, "graph");
	uint8_t digest[PACK_SHA256_LEN];
	struct models weights = {{{.name = yaml_find_text(recipe, "file"), .sha256 = digest}}, 1};
	const struct model *file = weights.list;
	struct import_result made;

	if (!graph || graph->kind != YAML_MAP ||
	    bytes_from_hex(yaml_find_text(recipe, "sha256"), digest, sizeof(digest)))
		return;
	ensemble_collect(e, &weights);
	if (!file->data)
		ensemble_download(e, recipe, &weights);
	if (!file->data)
		return;
	if (!import_described(graph, (struct bytes){file->data, file->len}, &made))
		models_offer(&e->networks, made.file, made.len);
	snprintf(e->why, sizeof(e->why), "the recipe for %s is damaged: %s", file->name,
		 *made.message ? made.message : "it makes another network");
	models_deinit(&weights);
}

/* The recipe of NAME.onnx is NAME.yaml. Returns whether the network is there now. */
static bool ensemble_make(struct ensemble *e, const struct model *network)
{
	char name[PATH_MAX], message[YAML_MESSAGE_LEN];
	struct yaml_tree *recipe;

	snprintf(e->why, sizeof(e->why), "%s is missing", network->name);
	snprintf(name, sizeof(name), "liveness/%.*s.yaml", (int)strcspn(network->name, "."),
		 network->name);
	if (yaml_tree_open(PATH_IN(e->known->recipes, name), &recipe, message))
		return false;
	ensemble_convert(e, yaml_tree_root(recipe));
	yaml_tree_close(recipe);
	return network->data;
}

/* Returns whether all networks of a list have been found or made. */
static bool ensemble_find(struct ensemble *e, const struct yaml_value *list)
{
	struct models *networks = &e->networks;
	const struct model *missing;

	for (const struct yaml_value *v = list->first; v && networks->n < PACK_MAX_LIVENESS;
	     v = v->next) {
		uint8_t *digest = e->digests[networks->n];

		if (bytes_from_hex(yaml_find_text(v, "sha256"), digest, PACK_SHA256_LEN))
			return false;
		networks->list[networks->n++] = (struct model){
			.name = basename(yaml_find_text(v, "file")), .sha256 = digest};
	}
	ensemble_collect(e, networks);
	while ((missing = models_missing(networks)) && ensemble_make(e, missing))
		;
	return !missing;
}

/* Returns BM_EPACK, and writes and prints nothing, if a network of the section is not available. */
static int ensemble_install_section(struct ensemble *e, const char *folder, const char *name)
{
	const char *to = PATH_IN(e->pack, PACK_LIVENESS_FILE), *text;
	const struct yaml_value *list;
	struct yaml_tree *section;
	int error;

	if (yaml_tree_open(PATH_IN(folder, name), &section, e->why))
		return BM_EPACK;
	snprintf(e->why, sizeof(e->why), "%s is damaged", name);
	e->networks.n = 0;
	text = yaml_tree_text(section);
	list = yaml_find(yaml_tree_root(section), "networks");
	error = list && ensemble_find(e, list) ? models_write(&e->networks, e->pack) : BM_EPACK;
	if (!error && file_replace(to, text, strlen(text), 0644))
		error = packs_fail_to_write(to);
	models_deinit(&e->networks);
	yaml_tree_close(section);
	return error;
}

static int ensemble_explain(const struct ensemble *e, int error)
{
	if (error == BM_EPACK)
		return packs_fail(error,
				  "%s\nThe pack's liveness is unchanged. Get the file elsewhere, "
				  "and name its folder with --source",
				  e->why);
	return error;
}

int ensemble_install(const struct known *known, const struct install_options *options,
		     const char *pack, bool one_will_do)
{
	struct ensemble e = {.known = known, .options = options, .pack = pack};
	int error = ensemble_install_section(&e, known->recipes, PACKS_THREE_NETWORKS);
	char path[PATH_MAX];

	if (error == BM_EPACK && one_will_do) {
		fprintf(stderr,
			"Minivision's liveness networks could not be fetched, so one network is "
			"used; 'biomatch packs --liveness=%s' adds them or says why not\n",
			realpath(pack, path) ?: pack);
		error = ensemble_install_section(&e, known->recipes, PACKS_ONE_NETWORK);
	}
	return ensemble_explain(&e, error);
}

/* Returns a checksum of a section's text from its list of networks on, or 0 if there is none. */
static uint64_t ensemble_sum_networks(const char *path)
{
	char message[YAML_MESSAGE_LEN];
	struct yaml_tree *section;
	const char *list;
	uint64_t sum;

	if (yaml_tree_open(path, &section, message))
		return 0;
	list = strstr(yaml_tree_text(section), "\nnetworks:");
	sum = list ? bytes_checksum(list, strlen(list)) : 0;
	yaml_tree_close(section);
	return sum;
}

int ensemble_repair(const struct known *known, const struct install_options *options,
		    const char *pack)
{
	struct ensemble e = {.known = known, .options = options, .pack = pack};
	const uint64_t own = ensemble_sum_networks(PATH_IN(pack, PACK_LIVENESS_FILE));

	if (!own || own != ensemble_sum_networks(PATH_IN(known->recipes, PACKS_THREE_NETWORKS)))
		return 0;
	return ensemble_explain(&e, ensemble_install_section(&e, pack, PACK_LIVENESS_FILE));
}
