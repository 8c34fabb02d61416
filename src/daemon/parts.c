/* The parts of the daemon whose threads are watched. */
#include "base/pulse.h"
#include "ops.h"
#include "store/writer/writer.h"

void ops_net_stat(const struct ops *ops, struct net_stat *out)
{
	struct net_stat more;

	net_server_stat(ops->net, out);
	if (!ops->officers)
		return;
	net_server_stat(ops->officers, &more);
	out->connections += more.connections;
	out->handshaking += more.handshaking;
	out->accepted += more.accepted;
	out->handshakes += more.handshakes;
	out->handshake_failures += more.handshake_failures;
	out->bytes_held += more.bytes_held;
	out->expired += more.expired;
	out->revoked += more.revoked;
	out->rests += more.rests;
	if (more.late_ms > out->late_ms)
		out->late_ms = more.late_ms;
}

void ops_look(const struct ops *ops, struct ops_part parts[OPS_PARTS])
{
	struct service_stat service;
	struct writer_stat writer;
	struct net_stat net;

	service_stat(ops->service, &service);
	writer_stat(ops->writer, &writer);
	ops_net_stat(ops, &net);
	parts[0] = (struct ops_part){"network", "NETWORK_STALLED", net.late_ms};
	parts[1] = (struct ops_part){"prepare", "PREPARE_STALLED", service.prepare_late_ms};
	parts[2] = (struct ops_part){"face", "FACE_STALLED", service.face_late_ms};
	parts[3] = (struct ops_part){"read", "READ_STALLED", service.read_late_ms};
	parts[4] = (struct ops_part){"scan", "SCAN_STALLED", service.scan_late_ms};
	parts[5] = (struct ops_part){"writer", "WRITER_STALLED", writer.late_ms};
	parts[6] = (struct ops_part){"changes", "CHANGES_STALLED", service.changes_late_ms};
}

bool ops_part_hangs(const struct ops_part *part)
{
	return part->late_ms >= PULSE_HANGS_MS;
}
