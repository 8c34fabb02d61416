-- The shared log of several biomatchd daemons (docs/machines.md), for PostgreSQL 15 and later.
-- `biomatchd --log-init` runs this file; its owner may run it with psql instead.
--
-- The daemons seal what they write: the database holds no key, no subject id and no template in clear.
-- Their role, biomatch_node, may read, and may write only through the functions below.
--
-- The first transaction is the original schema, and never changes. Numbered steps follow it, and `biomatchd --log-upgrade`
-- applies those that a database lacks. A step only adds, or replaces a function by one that gives the same results, because
-- nodes of the previous release share the database. It can be repeated, and locks at most one table that nodes write.
BEGIN;
CREATE SCHEMA biomatch;

CREATE TABLE biomatch.meta (
	one boolean PRIMARY KEY DEFAULT true CHECK (one),
	version int NOT NULL,
	-- The kinds of changes that may be here, by the number of the feature that brought the last ones.
	feature int NOT NULL DEFAULT 1,
	-- The dated key that new content is under, since when, and the oldest that any is under; 0 for none.
	dated bigint NOT NULL DEFAULT 0,
	dated_oldest bigint NOT NULL DEFAULT 0,
	dated_since timestamptz NOT NULL DEFAULT now()
);
INSERT INTO biomatch.meta (version) VALUES (1);

-- The head. Who writes locks this row first, so that writers queue here.
-- Without a row the log is not begun: the first daemon begins it where its store is.
CREATE TABLE biomatch.head (
	one boolean PRIMARY KEY DEFAULT true CHECK (one),
	sequence bigint NOT NULL,
	epoch bigint NOT NULL,
	hash bytea NOT NULL CHECK (length(hash) = 32),
	-- The place before the first entry: where a store that follows from the beginning starts.
	base_sequence bigint NOT NULL,
	base_epoch bigint NOT NULL,
	base_hash bytea NOT NULL CHECK (length(base_hash) = 32)
) WITH (fillfactor = 10);

-- The changes in order. An erased one keeps its place and has a proof in place of its body.
CREATE TABLE biomatch.entry (
	sequence bigint PRIMARY KEY,
	epoch bigint NOT NULL,
	at_ms bigint NOT NULL,
	node int NOT NULL,
	hash bytea NOT NULL CHECK (length(hash) = 32),
	owner bytea,
	tag bytea,
	sealed bytea,
	proof bytea,
	-- The key of the body, sealed under a dated key, and the number of that.
	wrap bytea,
	dated bigint,
	CHECK ((sealed IS NULL) <> (proof IS NULL))
) WITH (autovacuum_vacuum_scale_factor = 0.01, toast_tuple_target = 8160);
-- A template stays in its row, so that a node that has many changes to take over reads them in one
-- go. Pictures go to the TOAST table. Nothing that is sealed can be compressed.
ALTER TABLE biomatch.entry ALTER sealed SET STORAGE EXTERNAL;
CREATE INDEX ON biomatch.entry (owner) WHERE owner IS NOT NULL AND sealed IS NOT NULL;
CREATE INDEX ON biomatch.entry (dated) WHERE dated IS NOT NULL;

-- What was answered under a request id, for 24 hours. An erased answer leaves its row.
-- Rows with a key of more than 32 bytes are the nodes' notices. Never delete them: they have the only copy of a retired
-- node's monthly counts.
CREATE TABLE biomatch.request (
	request bytea PRIMARY KEY,
	at_ms bigint NOT NULL,
	digest bytea NOT NULL,
	sealed bytea,
	wrap bytea,
	dated bigint
);
CREATE INDEX ON biomatch.request (at_ms);
CREATE TABLE biomatch.request_owner (
	owner bytea NOT NULL,
	tag bytea NOT NULL,
	request bytea NOT NULL REFERENCES biomatch.request ON DELETE CASCADE
);
CREATE INDEX ON biomatch.request_owner (owner);
CREATE INDEX ON biomatch.request_owner (request);

-- The daemons, what each last said of itself, and the end of its audit log as far as it is kept here.
CREATE TABLE biomatch.node (
	node int GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	name text UNIQUE NOT NULL,
	version text NOT NULL, -- or "retired"
	feature int NOT NULL, -- the last that it knows
	applied bigint NOT NULL DEFAULT 0,
	seen timestamptz NOT NULL DEFAULT now(),
	fresh timestamptz NOT NULL DEFAULT now(), -- when it last had all changes
	ready boolean NOT NULL DEFAULT false,
	audited bigint NOT NULL DEFAULT 0, -- the end of its audit log there; inverted (~) once it has stopped in order
	audit_sequence bigint NOT NULL DEFAULT 0,
	audit_hash bytea NOT NULL DEFAULT ''
) WITH (fillfactor = 10);
CREATE TABLE biomatch.audit (
	node int NOT NULL REFERENCES biomatch.node,
	sequence bigint NOT NULL,
	sealed bytea NOT NULL,
	PRIMARY KEY (node, sequence)
);

-- Failed attempts on a subject by an endpoint (docs/decisions.md#attempts), under a pseudonym. 0 once it was matched.
CREATE TABLE biomatch.attempt (
	name bytea PRIMARY KEY,
	n bigint NOT NULL,
	ends_ms bigint NOT NULL,
	changed bigint NOT NULL -- the last transaction that did
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);
CREATE INDEX ON biomatch.attempt (changed);

CREATE FUNCTION biomatch.join_node(of_name text, of_version text, of_feature int) RETURNS int
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	INSERT INTO biomatch.node (name, version, feature) VALUES (of_name, of_version, of_feature)
	ON CONFLICT (name) DO UPDATE SET version = of_version, feature = of_feature, seen = now() RETURNING node $$;
-- Allows the changes of a feature, if every daemon that ever joined knows it; returns those that do not.
CREATE FUNCTION biomatch.raise_feature(next_feature int) RETURNS text
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	UPDATE biomatch.meta SET feature = next_feature
		WHERE feature < next_feature AND NOT EXISTS (SELECT FROM biomatch.node n WHERE n.feature < next_feature);
	SELECT string_agg(name || ' (' || version || ')', ', ' ORDER BY name)
		FROM biomatch.node WHERE feature < next_feature $$;

-- Begins the log; false where another daemon has.
CREATE FUNCTION biomatch.begin_log(at_sequence bigint, at_epoch bigint, at_hash bytea, first_dated bigint)
RETURNS boolean LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	WITH begun AS (
		INSERT INTO biomatch.head (sequence, epoch, hash, base_sequence, base_epoch, base_hash)
		VALUES (at_sequence, at_epoch, at_hash, at_sequence, at_epoch, at_hash)
		ON CONFLICT DO NOTHING RETURNING 1),
	key AS (
		UPDATE biomatch.meta SET dated = first_dated, dated_oldest = first_dated, dated_since = now()
		WHERE EXISTS (SELECT FROM begun) RETURNING 1)
	SELECT count(*) = 1 FROM key $$;

-- Locks the head until the transaction ends.
CREATE FUNCTION biomatch.lock_head() RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	SELECT FROM biomatch.head FOR UPDATE $$;

-- Refuses a server that would acknowledge what can be lost. `single` allows one without a standby.
CREATE FUNCTION biomatch.check_server(single boolean) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS $$
BEGIN
	IF current_setting('fsync') <> 'on' THEN
		RAISE EXCEPTION 'this server would acknowledge what is not on its disk: fsync is off';
	END IF;
	IF NOT single AND (current_setting('synchronous_standby_names') = ''
			OR current_setting('synchronous_commit') NOT IN ('on', 'remote_apply')) THEN
		RAISE EXCEPTION 'this server would acknowledge without a standby: synchronous_standby_names is empty';
	END IF;
END $$;

-- In a transaction that holds the lock.
CREATE FUNCTION biomatch.append(
	by_node int, single boolean, after_sequence bigint, after_hash bytea, epochs bigint[], times bigint[],
	hashes bytea[], owners bytea[], tags bytea[], bodies bytea[], proofs bytea[],
	under bigint, wraps bytea[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS $$
BEGIN
	PERFORM biomatch.check_server(single);
	UPDATE biomatch.head SET sequence = sequence + cardinality(hashes),
		epoch = epochs[cardinality(epochs)], hash = hashes[cardinality(hashes)]
		WHERE sequence = after_sequence AND hash = after_hash;
	IF NOT FOUND THEN
		RAISE EXCEPTION 'the log has moved on from %', after_sequence;
	END IF;
	INSERT INTO biomatch.entry (sequence, epoch, node, at_ms, hash, owner, tag, sealed, proof, wrap, dated)
		SELECT after_sequence + e.n, e.epoch, by_node, e.at, e.hash, e.owner, e.tag, e.sealed, e.proof, e.wrap,
			CASE WHEN e.wrap IS NOT NULL THEN under END
		FROM unnest(epochs, times, hashes, owners, tags, bodies, proofs, wraps)
			WITH ORDINALITY AS e(epoch, at, hash, owner, tag, sealed, proof, wrap, n);
	-- Wakes the other daemons once this is committed.
	PERFORM pg_notify('biomatch', by_node::text);
END $$;

-- Entries that belong to an owner and are to be erased: all of its own, or those of a tag.
CREATE FUNCTION biomatch.find_owned(of_owners bytea[], of_tags bytea[])
RETURNS TABLE (sequence bigint, epoch bigint, at_ms bigint, hash bytea)
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	SELECT DISTINCT e.sequence, e.epoch, e.at_ms, e.hash
	FROM unnest(of_owners, of_tags) AS o(owner, tag)
	JOIN biomatch.entry e ON e.owner = o.owner AND e.sealed IS NOT NULL AND (o.tag = '' OR o.tag = e.tag) $$;
CREATE FUNCTION biomatch.erase(sequences bigint[], proofs bytea[], of_owners bytea[], of_tags bytea[]) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	UPDATE biomatch.entry e SET sealed = NULL, proof = p.proof, owner = NULL, tag = NULL, wrap = NULL, dated = NULL
		FROM unnest(sequences, proofs) AS p(sequence, proof) WHERE e.sequence = p.sequence;
	UPDATE biomatch.request r SET sealed = NULL, wrap = NULL, dated = NULL
		FROM unnest(of_owners, of_tags) AS o(owner, tag)
		JOIN biomatch.request_owner w ON w.owner = o.owner AND (o.tag = '' OR o.tag = w.tag)
		WHERE r.request = w.request; $$;

CREATE FUNCTION biomatch.remember(ids bytea[], times bigint[], digests bytea[], answers bytea[],
	owned bytea[], of_owners bytea[], of_tags bytea[], under bigint, wraps bytea[]) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	INSERT INTO biomatch.request (request, at_ms, digest, sealed, wrap, dated)
		SELECT r.*, CASE WHEN r.wrap IS NOT NULL THEN under END
		FROM unnest(ids, times, digests, answers, wraps) AS r(request, at_ms, digest, sealed, wrap)
		ON CONFLICT (request) DO UPDATE SET at_ms = excluded.at_ms, digest = excluded.digest,
			sealed = excluded.sealed, wrap = excluded.wrap, dated = excluded.dated;
	DELETE FROM biomatch.request_owner WHERE request = ANY (ids);
	INSERT INTO biomatch.request_owner (request, owner, tag) SELECT * FROM unnest(owned, of_owners, of_tags); $$;

-- Begins to use the next dated key, once nothing is under an earlier one than the last.
CREATE FUNCTION biomatch.begin_dated(next_number bigint) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	UPDATE biomatch.meta SET dated = next_number, dated_since = now()
		WHERE dated = next_number - 1 AND dated_oldest = dated $$;
-- Puts the keys of entries, and of answers where the sequence is 0, under the last dated key. Writers wait meanwhile.
CREATE FUNCTION biomatch.renew(under bigint, sequences bigint[], names bytea[], wraps bytea[]) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	SELECT FROM biomatch.head FOR UPDATE;
	UPDATE biomatch.entry e SET wrap = k.wrap, dated = under
		FROM unnest(sequences, wraps) AS k(sequence, wrap) WHERE e.sequence = k.sequence AND e.dated < under;
	UPDATE biomatch.request r SET wrap = k.wrap, dated = under
		FROM unnest(sequences, names, wraps) AS k(sequence, name, wrap)
		WHERE k.sequence = 0 AND r.request = k.name AND r.dated < under $$;
-- The dated keys before this one can be forgotten, if nothing is under them.
CREATE FUNCTION biomatch.retire_dated(oldest bigint) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	SELECT FROM biomatch.head FOR UPDATE;
	UPDATE biomatch.meta SET dated_oldest = oldest
		WHERE dated_oldest <= oldest AND oldest <= dated
			AND NOT EXISTS (SELECT FROM biomatch.entry e WHERE e.dated < oldest)
			AND NOT EXISTS (SELECT FROM biomatch.request r WHERE r.dated < oldest) $$;

-- A node's next audit entries, which must follow from what is here. The first of all may have any number.
CREATE FUNCTION biomatch.append_audit(
	of_node int, after_sequence bigint, after_hash bytea, first_sequence bigint, end_hash bytea, bodies bytea[])
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS $$
BEGIN
	UPDATE biomatch.node SET audit_sequence = first_sequence + cardinality(bodies) - 1, audit_hash = end_hash
		WHERE node = of_node AND audit_sequence = after_sequence AND audit_hash = after_hash
			AND (first_sequence = after_sequence + 1 OR audit_hash = '');
	IF NOT FOUND THEN
		RAISE EXCEPTION 'another daemon writes the audit log of this node';
	END IF;
	INSERT INTO biomatch.audit (node, sequence, sealed)
		SELECT of_node, first_sequence + e.n - 1, e.sealed FROM unnest(bodies) WITH ORDINALITY AS e(sealed, n);
END $$;

-- Removes a node's audit entries that it has pruned itself, some at a time. Its log begins with a signed entry then, and
-- the last one stays in any case.
CREATE FUNCTION biomatch.prune_audit(of_node int, first_sequence bigint) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	DELETE FROM biomatch.audit WHERE node = of_node AND sequence IN (
		SELECT a.sequence FROM biomatch.audit a JOIN biomatch.node n USING (node)
		WHERE node = of_node AND a.sequence < least(first_sequence, n.audit_sequence) ORDER BY a.sequence LIMIT 10000) $$;

-- Once this is committed, all that was read before is on the standbys, too.
CREATE FUNCTION biomatch.beat(of_node int, at_sequence bigint, age_ms bigint, is_ready boolean, audit_end bigint)
RETURNS void LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	UPDATE biomatch.node SET applied = at_sequence, seen = now(), ready = is_ready, audited = audit_end,
		fresh = greatest(fresh, now() - age_ms * interval '1 ms') WHERE node = of_node $$;
-- Counts attempts, after those under the names that were matched are forgotten. The first one begins the window.
CREATE FUNCTION biomatch.count_attempts(
	by_node bigint, now_ms bigint, matched bytea[], names bytea[], numbers bigint[], ends bigint[]) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	-- In one order, so that two daemons never wait for each other.
	SELECT FROM biomatch.attempt WHERE name = ANY (matched || names) ORDER BY name FOR UPDATE;
	UPDATE biomatch.attempt SET n = 0, changed = pg_current_xact_id()::text::bigint WHERE name = ANY (matched);
	INSERT INTO biomatch.attempt AS a (name, n, ends_ms, changed)
		SELECT t.name, t.n, t.ends_ms, pg_current_xact_id()::text::bigint
		FROM unnest(names, numbers, ends) AS t(name, n, ends_ms) ORDER BY t.name
		ON CONFLICT (name) DO UPDATE SET changed = excluded.changed,
			n = excluded.n + CASE WHEN a.ends_ms > now_ms THEN a.n ELSE 0 END,
			ends_ms = CASE WHEN a.ends_ms > now_ms AND a.n > 0 THEN a.ends_ms ELSE excluded.ends_ms END;
	SELECT pg_notify('biomatch', by_node::text) $$;
-- Forgets requests and attempts whose time is over, some at a time.
CREATE FUNCTION biomatch.forget(before_ms bigint, now_ms bigint) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog AS $$
	DELETE FROM biomatch.attempt WHERE name IN (
		SELECT name FROM biomatch.attempt WHERE ends_ms < now_ms LIMIT 1000 FOR UPDATE SKIP LOCKED);
	DELETE FROM biomatch.request WHERE request IN (
		SELECT request FROM biomatch.request WHERE at_ms < before_ms ORDER BY at_ms LIMIT 1000 FOR UPDATE SKIP LOCKED) $$;

DO $$ BEGIN
	IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'biomatch_node') THEN
		CREATE ROLE biomatch_node NOLOGIN;
	END IF;
END $$;
GRANT USAGE ON SCHEMA biomatch TO biomatch_node;
GRANT SELECT ON ALL TABLES IN SCHEMA biomatch TO biomatch_node;
REVOKE ALL ON ALL FUNCTIONS IN SCHEMA biomatch FROM public;
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA biomatch TO biomatch_node;
COMMIT;

-- Step 1: replacing the dated key reads only the rows that it changes, and holds up no writer.
BEGIN;
CREATE TABLE IF NOT EXISTS biomatch.step AS SELECT 1 AS number;
GRANT SELECT ON biomatch.step TO biomatch_node;
CREATE INDEX IF NOT EXISTS request_dated_idx ON biomatch.request (dated) WHERE dated IS NOT NULL;

-- It leaves the rows of other transactions to the next call, so it cannot deadlock with an erasure.
CREATE OR REPLACE FUNCTION biomatch.renew(under bigint, sequences bigint[], names bytea[], wraps bytea[]) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog SET enable_seqscan = off AS $$
	UPDATE biomatch.entry e SET wrap = k.wrap, dated = under FROM unnest(sequences, wraps) AS k(sequence, wrap)
		WHERE e.sequence = (SELECT CASE WHEN dated < under THEN sequence END FROM biomatch.entry
			WHERE sequence = k.sequence FOR UPDATE SKIP LOCKED);
	UPDATE biomatch.request r SET wrap = k.wrap, dated = under FROM unnest(sequences, names, wraps) AS k(sequence, name, wrap)
		WHERE k.sequence = 0 AND r.request = (SELECT CASE WHEN dated < under THEN request END FROM biomatch.request
			WHERE request = k.name FOR UPDATE SKIP LOCKED) $$;

CREATE OR REPLACE FUNCTION biomatch.retire_dated(oldest bigint) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog SET enable_seqscan = off AS $$
BEGIN
	IF oldest > (SELECT dated FROM biomatch.meta) THEN
		RETURN;
	END IF;
	-- Only the writer that holds the head now can still use an older key. This waits for it, and gives the lock up again.
	BEGIN
		PERFORM biomatch.lock_head();
		RAISE no_data_found;
	EXCEPTION WHEN no_data_found THEN
	END;
	UPDATE biomatch.meta SET dated_oldest = oldest WHERE dated_oldest <= oldest
		AND oldest = least(oldest, (SELECT min(e.dated) FROM biomatch.entry e), (SELECT min(r.dated) FROM biomatch.request r));
END $$;
COMMIT;

-- Step 2: forgetting attempts and pruning audit entries read only the rows that they delete.
BEGIN;
CREATE INDEX IF NOT EXISTS attempt_ends_ms_idx ON biomatch.attempt (ends_ms);

CREATE OR REPLACE FUNCTION biomatch.forget(before_ms bigint, now_ms bigint) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog SET enable_seqscan = off SET enable_indexscan = on AS $$
	DELETE FROM biomatch.attempt WHERE name = ANY (ARRAY(
		SELECT name FROM biomatch.attempt WHERE ends_ms < now_ms ORDER BY ends_ms LIMIT 1000 FOR UPDATE SKIP LOCKED));
	DELETE FROM biomatch.request WHERE request = ANY (ARRAY(
		SELECT request FROM biomatch.request WHERE at_ms < before_ms ORDER BY at_ms LIMIT 1000 FOR UPDATE SKIP LOCKED)) $$;

CREATE OR REPLACE FUNCTION biomatch.prune_audit(of_node int, first_sequence bigint) RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog SET enable_seqscan = off SET enable_indexscan = on AS $$
	DELETE FROM biomatch.audit WHERE node = of_node AND sequence < least(first_sequence,
		(SELECT audit_sequence FROM biomatch.node WHERE node = of_node),
		(SELECT min(sequence) + 10000 FROM biomatch.audit WHERE node = of_node)) $$;
UPDATE biomatch.step SET number = 2 WHERE number = 1;
COMMIT;

-- Step 3: the log can be cut behind the nodes' backups.
BEGIN;
-- A vacuum would lock the writers out while it gives the freed end of a file back.
ALTER TABLE biomatch.entry SET (vacuum_truncate = off, toast.vacuum_truncate = off);

-- Moves the base a little towards `upto`, past entries that every node has, and that are older than `keep_ms` by both clocks.
CREATE OR REPLACE FUNCTION biomatch.move_base(upto bigint, keep_ms bigint, node_ms bigint) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog SET enable_seqscan = off AS $$
DECLARE
	base bigint := (SELECT base_sequence FROM biomatch.head);
	server_ms bigint := extract(epoch FROM now()) * 1000;
	old_ms bigint := least(node_ms, server_ms) - keep_ms;
BEGIN
	upto := least(upto, base + 1000, (SELECT min(applied) FROM biomatch.node WHERE version <> 'retired'));
	upto := least(upto, (SELECT min(sequence) - 1 FROM biomatch.entry
		WHERE sequence > base AND sequence <= upto AND at_ms BETWEEN old_ms AND greatest(node_ms, server_ms)));
	-- An entry with a date in the future is old once a later entry is.
	IF upto > base AND EXISTS (SELECT FROM generate_series(0, 32) k
			WHERE (SELECT at_ms FROM biomatch.entry WHERE sequence = upto + (1::bigint << k) - 1) < old_ms) THEN
		UPDATE biomatch.head h SET (base_sequence, base_epoch, base_hash) = (e.sequence, e.epoch, e.hash)
			FROM biomatch.entry e WHERE e.sequence = upto AND h.base_sequence = base;
	END IF;
END $$;

-- Deletes up to 1,000 entries or 2 MB before the base. In a transaction of its own, it leaves the head to the writers.
CREATE OR REPLACE FUNCTION biomatch.cut() RETURNS void
LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog SET enable_seqscan = off AS $$
	DELETE FROM biomatch.entry WHERE sequence = ANY (ARRAY(
		SELECT sequence FROM (SELECT sequence, sum(len) OVER (ORDER BY sequence) - len AS before FROM (
			SELECT sequence, coalesce(octet_length(sealed), 0) AS len FROM biomatch.entry
			WHERE sequence <= (SELECT base_sequence FROM biomatch.head) ORDER BY sequence LIMIT 1000 FOR UPDATE SKIP LOCKED) e) e
		WHERE before < 2000000)) $$;
REVOKE ALL ON FUNCTION biomatch.move_base, biomatch.cut FROM public;
GRANT EXECUTE ON FUNCTION biomatch.move_base, biomatch.cut TO biomatch_node;
UPDATE biomatch.step SET number = 3 WHERE number = 2;
COMMIT;

-- Step 4: a node can back the database up, and no node before 1.6.0 joins a log that has a node of 2.0.0 or later.
BEGIN;
GRANT SELECT ON ALL SEQUENCES IN SCHEMA biomatch TO biomatch_node;

-- An old node does not know that it is too old. It logs this error, and is left without the log.
CREATE OR REPLACE FUNCTION biomatch.join_node(of_name text, of_version text, of_feature int) RETURNS int
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS $$
DECLARE
	newer text := (SELECT max(version) FROM biomatch.node WHERE substring(version FROM '^[0-9]+')::numeric >= 2);
	joined int;
BEGIN
	IF of_version ~ '^(0|1[.][0-5])[.]' AND newer IS NOT NULL THEN
		RAISE EXCEPTION 'node % runs %, but % needs 1.6.0 or later beside it; stop that daemon and upgrade it (docs/install.md#upgrade)',
			of_name, of_version, newer;
	END IF;
	INSERT INTO biomatch.node (name, version, feature) VALUES (of_name, of_version, of_feature)
		ON CONFLICT (name) DO UPDATE SET version = of_version, feature = of_feature, seen = now() RETURNING node INTO joined;
	RETURN joined;
END $$;
UPDATE biomatch.step SET number = 4 WHERE number = 3;
COMMIT;

-- Step 5: no node before 2.0.0 joins a log that has a node of 2.1.0 or later. The refusal of step 4 stays.
BEGIN;
CREATE OR REPLACE FUNCTION biomatch.join_node(of_name text, of_version text, of_feature int) RETURNS int
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog AS $$
DECLARE
	refusal record;
	joined int;
BEGIN
	-- Each row has a release and its oldest peer. Arrays of numbers compare like versions; 'retired' gives NULL.
	SELECT n.version, r.oldest_peer INTO refusal
		FROM biomatch.node n, (VALUES ('{2,0}'::numeric[], '1.6.0'), ('{2,1}', '2.0.0')) AS r(release, oldest_peer)
		WHERE regexp_match(n.version, '^([0-9]+)[.]([0-9]+)')::numeric[] >= r.release
			AND regexp_match(of_version, '^([0-9]+)[.]([0-9]+)[.]([0-9]+)')::numeric[] < string_to_array(r.oldest_peer, '.')::numeric[]
		ORDER BY r.release DESC, n.version DESC LIMIT 1;
	IF FOUND THEN
		RAISE EXCEPTION 'node % runs %, but % needs % or later beside it; stop that daemon and upgrade it (docs/install.md#upgrade)',
			of_name, of_version, refusal.version, refusal.oldest_peer;
	END IF;
	INSERT INTO biomatch.node (name, version, feature) VALUES (of_name, of_version, of_feature)
		ON CONFLICT (name) DO UPDATE SET version = of_version, feature = of_feature, seen = now() RETURNING node INTO joined;
	RETURN joined;
END $$;
UPDATE biomatch.step SET number = 5 WHERE number = 4;
COMMIT;
