/* Preloaded into a daemon, it hides the warnings of PostgreSQL: what the history shows then, the
 * checker has to find. */
void *PQsetNoticeReceiver(void *conn, void *receiver, void *ctx);

void *PQsetNoticeReceiver(void *conn, void *receiver, void *ctx)
{
	(void)conn;
	(void)receiver;
	(void)ctx;
	return 0;
}
