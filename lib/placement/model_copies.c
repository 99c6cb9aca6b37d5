/* SPDX-License-Identifier: Apache-2.0 */
/* Knows which uses are the copies of a deployment, so that "apart-from" can name it. */
#include "placement/model_impl.h"

int blx__model_note_copy(blx_place_model *model, const char *name, const char *deployment)
{
	blx__word copy = blx__model_name(model, name);
	blx__word of = copy != 0 ? blx__model_name(model, deployment) : 0;

	if (of == 0) {
		return BLX_ENOMEM;
	}
	model->names[copy].copy_of = of;
	model->names[of].has_copies = true;
	return 0;
}

bool blx__model_has_copy(const blx_place_model *model, const struct blx__plan_node *node,
	blx__word deployment, blx__word but)
{
	if (deployment >= model->names_count || !model->names[deployment].has_copies) {
		return false;
	}
	for (size_t i = 0; i < node->uses_count; i++) {
		blx__word name = node->uses[i].name;

		if (name != but && name < model->names_count &&
			model->names[name].copy_of == deployment) {
			return true;
		}
	}
	return false;
}

void blx__model_keep_copies(blx_place_model *model)
{
	for (blx__word name = 1; name < model->names_count; name++) {
		model->names[name].has_copies = false;
	}
	for (blx__word name = 1; name < model->names_count; name++) {
		blx__word of = model->names[name].copy_of;

		if (of != 0) {
			model->names[of].has_copies = true;
			blx__words_keep(&model->words, (blx__word[]){name, of}, 2);
		}
	}
}
