using ActorBroker.Connect;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcSettingsTests(CdcServer server) : CdcTestBase(server)
{
    [Theory]
    [InlineData("p", "p.public.t")]
    [InlineData(null, "old.public.t")]
    public async Task The_topic_prefix_takes_precedence_over_the_older_server_name(string? prefix, string topic)
    {
        Set("database.server.name=old", "read.only=false");
        Settings["topic.prefix"] = prefix;
        await SqlAsync("INSERT INTO t VALUES (1)");

        Assert.Equal(topic, Assert.Single(await Source.ReadAsync(1)).Topic);
    }

    [Theory]
    [InlineData("table.whitelists", "table.whitelist")]
    [InlineData("truncate.handling.mode", "skipped.operations")]
    [InlineData("slot.stream.params", "table.include.list")]
    [InlineData("database.ssl", "database.sslmode")]
    public void Settings_of_other_Debezium_versions_and_connectors_are_rejected_with_advice(string setting, string advice)
    {
        Settings[setting] = "x";

        Assert.Contains(advice, Assert.Throws<PluginSettingsException>(Create).Message);
    }

    [Fact]
    public async Task Filters_and_masks_without_effect_are_reported()
    {
        Set("table.include.list=public.t,orders", "signal.data.collection=public.signals", "column.mask.with.3.chars=public.t.*");

        await SnapshotAsync();

        Assert.Contains("No table matches orders in table.include.list", Log);
        Assert.Contains("No table matches public.signals in signal.data.collection", Log);
        Assert.Contains("public.t.id is not masked", Log);
        Assert.DoesNotMatch("matches public.t |public.t.v is not masked", Log);
    }

    [Fact]
    public async Task A_snapshot_warns_when_row_level_security_hides_rows()
    {
        Set("database.user=tenant", "snapshot.mode=initial_only");
        await SqlAsync(
            "CREATE ROLE tenant LOGIN; GRANT SELECT ON t TO tenant; INSERT INTO t VALUES (1); ALTER TABLE t ENABLE ROW LEVEL SECURITY");

        Assert.Empty(await SnapshotAsync());
        Assert.Contains("Row-level security may hide rows of public.t", Log);
    }

    [Fact]
    public async Task The_older_form_of_a_signals_condition_filters_the_rows()
    {
        Set("signal.data.collection=public.signals");
        await SqlAsync("CREATE TABLE signals (id text PRIMARY KEY, type text, data text); INSERT INTO t VALUES (1), (2)");
        await SnapshotAsync();

        await SqlAsync("""
            INSERT INTO signals VALUES ('1', 'execute-snapshot', '{"data-collections": ["public.t"], "additional-condition": "id > 1"}')
            """);

        Assert.Equal("r2", Brief((await Source.ReadAsync(2)).Skip(1)));
    }

    [Fact]
    public async Task An_unconstrained_numeric_has_a_propagated_length_only_in_the_stream()
    {
        Set("column.propagate.source.type=public.t.v");
        await SqlAsync("ALTER TABLE t ALTER v TYPE numeric USING 0; INSERT INTO t VALUES (1)");

        ConnectRecord[] records = [.. await SnapshotAsync(), .. await ChangesAsync("INSERT INTO t VALUES (2)")];

        Assert.Equal(
            ["NUMERIC 0 v", "NUMERIC 131089 0 v"],
            records.Select(static record =>
                string.Join(' ', Part(record, "after").Schema.Fields[1].Schema.Parameters!.Select(static entry => entry.Value))));
    }
}
