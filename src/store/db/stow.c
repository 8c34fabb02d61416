#include "stow.h"

#include "pieces.h"

_Static_assert(sizeof(struct pieces_stub) == DB_TICKET_LEN, "a long value's ticket is its stub");

struct bytes db_stow(struct db_txn *txn, enum db_table table, struct bytes value,
		     uint8_t room[DB_TICKET_LEN])
{
	struct pieces_stub stub;

	pieces_flush(txn);
	if (txn->error || !pieces_are_due(txn, table, value.len))
		return value;
	stub = pieces_put(txn, value);
	memcpy(room, &stub, sizeof(stub));
	return (struct bytes){room, sizeof(stub)};
}
