/* The operations on requests that are answered by a callback. */
#include "operations.h"
#include "tasks.h"

static int task_unknown(struct ask *ask)
{
	return ask_refuse(ask, 404, "TASK_UNKNOWN", "there is no such task, or its result is gone");
}

int task_status(struct ask *ask)
{
	enum task_state state =
		ask->tasks ? tasks_state(ask->tasks, ask->values.task_id) : TASK_STATES;

	return state == TASK_STATES ? task_unknown(ask)
				    : ask_answer(ask, json_string(task_state_name(state)));
}

int task_redeliver(struct ask *ask)
{
	if (!ask->tasks || !tasks_redeliver(ask->tasks, ask->values.task_id))
		return task_unknown(ask);
	return 204;
}
