namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcRecordTests(CdcServer server) : CdcTestBase(server)
{
    [Fact]
    public async Task The_replica_identity_decides_what_the_old_row_contains()
    {
        Set("skipped.operations=none");
        await SqlAsync("INSERT INTO t VALUES (1, 'a')");
        await SnapshotAsync();

        var records = await ChangesAsync(
            "UPDATE t SET v = 'b'; UPDATE t SET id = 2; ALTER TABLE t REPLICA IDENTITY FULL;"
            + "UPDATE t SET v = 'c'; DELETE FROM t; TRUNCATE t");

        Assert.Equal("u1,b d1 tombstone c2,b u2,c d2,c tombstone t", Brief(records));
        Assert.Null(Value(records[0])["before"]);
        Assert.Equal("{id:2,v:b}", Json(Part(records[4], "before")));
        Assert.Equal(
            ["{id:1} __debezium.newkey={id:2}", "{id:1} __debezium.newkey={id:2}", "{id:2} __debezium.oldkey={id:1}"],
            records[1..4].Select(static record => $"{Json(record.Key)} {record.Headers[0].Name}={Json(record.Headers[0].Data)}"));
    }

    [Fact]
    public async Task A_change_of_an_identity_index_is_not_a_change_of_the_key()
    {
        Set("replica.identity.autoset.values=public.t:INDEX by_v");
        await SqlAsync("ALTER TABLE t ALTER v SET NOT NULL; CREATE UNIQUE INDEX by_v ON t (v); INSERT INTO t VALUES (1, 'a')");
        await SnapshotAsync();

        Assert.Equal("u1,b", Brief(await ChangesAsync("UPDATE t SET v = 'b'")));
        Assert.Contains("Deletes from public.t will have wrong keys", Log);
    }

    [Fact]
    public async Task Changes_keep_the_columns_and_the_key_that_they_had_before_later_ddl()
    {
        await SnapshotAsync();

        var records = await ChangesAsync("""
            ALTER TABLE t ADD g int GENERATED ALWAYS AS (id * 2) STORED, ADD w int; INSERT INTO t (id, v) VALUES (1, 'a');
            ALTER TABLE t DROP v; UPDATE t SET w = 5; ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (w);
            ALTER TABLE t RENAME TO "New Name"; UPDATE "New Name" SET id = 2;
            CREATE TYPE e AS ENUM ('x'); CREATE TABLE gone (k e PRIMARY KEY); INSERT INTO gone VALUES ('x'); DROP TABLE gone; DROP TYPE e
            """);

        Assert.Equal(
            [
                "p.public.t {id:1} {id:1,v:a,w:null}", "p.public.t {id:1} {id:1,w:5}", "p.public.New_Name {w:5} {id:2,w:5}",
                "p.public.gone {k:x} {k:x}",
            ],
            records.Select(static record => $"{record.Topic} {Json(record.Key)} {Json(Part(record, "after"))}"));
    }

    [Fact]
    public async Task Filters_masks_and_custom_keys_shape_the_records()
    {
        Set(@"table.include.list=x{1,2},PUBLIC\.t", @"column.exclude.list=.*\.secret", "message.key.columns=public.t:v,id",
            "column.mask.with.2.chars=public.t.a", "column.truncate.to.1.chars=public.t.b", "field.name.adjustment.mode=avro",
            "column.mask.hash.v2.MD5.with.salt.a=public.t.1 c", "replica.identity.autoset.values=.*:FULL", "tombstones.on.delete=false",
            "skip.messages.without.change=true", "publication.autocreate.mode=filtered", "publication.name=It's \"mine\"", "slot.name=1st");
        await SqlAsync("""ALTER TABLE t ADD secret int, ADD a text, ADD b text, ADD "1 c" varchar(6); CREATE TABLE t2 AS VALUES (1)""");
        Assert.Empty(await SnapshotAsync());

        var records = await ChangesAsync(
            "INSERT INTO t VALUES (1, 'k', 1, 'aaa', 'bbb', 'bc'); UPDATE t SET secret = 2; DELETE FROM t; DELETE FROM t2");

        Assert.Equal(["c", "d"], records.Select(static record => Value(record)["op"]));
        Assert.Equal("{v:k,id:1} {id:1,v:k,a:**,b:b,_1_c:900150}", $"{Json(records[1].Key)} {Json(Part(records[1], "before"))}");
    }

    [Fact]
    public async Task Logical_decoding_messages_are_filtered_by_prefix()
    {
        Set("message.prefix.exclude.list=noise");
        await SnapshotAsync();

        var records = await ChangesAsync("SELECT pg_logical_emit_message(true, unnest('{noise,audit}'::text[]), 'abc')::text");

        Assert.Equal("{prefix:audit,content:YWJj}", Json(Part(Assert.Single(records), "message")));
    }

    [Fact]
    public async Task Heartbeats_repeat_and_run_their_query()
    {
        Set("heartbeat.interval.ms=20", "heartbeat.action.query=INSERT INTO t SELECT count(*) FROM t", "skipped.operations=c");

        var beats = await Source.ReadAsync(3);

        Assert.All(beats, static beat => Assert.Equal("__debezium-heartbeat.p {serverName:p}", $"{beat.Topic} {Json(beat.Key)}"));
        Assert.Equal(3L, await SqlAsync("SELECT count(*) FROM t"));
    }
}
