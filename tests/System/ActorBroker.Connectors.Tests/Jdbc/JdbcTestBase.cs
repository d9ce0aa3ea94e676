using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Jdbc.Sink;
using ActorBroker.Connectors.Jdbc.Source;

namespace ActorBroker.Connectors.Tests.Jdbc;

public abstract class JdbcTestBase(TestDatabase database)
{
    protected const string Upsert = "insert.mode=upsert|pk.mode=record_key|pk.fields=id";

    private static readonly ConnectSchema RowSchema =
        ConnectSchema.Struct(new("id", ConnectSchema.Int32), new("name", ConnectSchema.String.Optional()));

    protected TestDatabase Database => database;

    /// <summary>Gets the name of this test's table and topic.</summary>
    protected string Table { get; } = $"t{Guid.NewGuid():N}";

    protected PluginContext Context { get; set; } = new();

    /// <summary>Runs a script in which <c>@t</c> is the test's table.</summary>
    protected Task<string> SqlAsync(string script) => database.SqlAsync(script.Replace("@t", Table));

    /// <param name="settings">Entries of the form <c>name=value</c>, separated by bars. Later ones win.</param>
    protected Dictionary<string, string?> Settings(string settings) =>
        $"connection.url={database.Url}|connection.attempts=1|{settings}".Replace("@t", Table)
            .Split('|', StringSplitOptions.RemoveEmptyEntries).Select(static entry => entry.Split('=', 2)).Reverse()
            .DistinctBy(static pair => pair[0]).ToDictionary(static pair => pair[0], static string? (pair) => pair[1]);

    protected SinkConnector SinkConnector(string settings) => PluginHarness.Create<JdbcSinkConnector>(Settings(settings), Context);

    protected SinkHarness Sink(string settings = "", bool tolerant = false) =>
        new(() => SinkConnector(settings)) { ToleratesErrors = tolerant };

    protected SourceConnector SourceConnector(string settings) => PluginHarness.Create<JdbcSourceConnector>(
        Settings("mode=bulk|poll.interval.ms=20|table.monitoring.startup.polling.limit.ms=60000|topic.prefix=db-|"
            + (settings.Contains("query=") ? "" : "table.whitelist=@t|") + settings),
        Context);

    protected SourceHarness Source(string settings = "") => new(() => SourceConnector(settings));

    protected async Task<string> ValidationErrorAsync(string settings) =>
        (await Assert.ThrowsAsync<PluginSettingsException>(() => SourceConnector(settings).ValidateAsync(default))).Message;

    protected ConnectRecord Tombstone(int id) => new() { Topic = Table, Key = new(ConnectSchema.Int32, id) };

    protected ConnectRecord Row(int id, string? name) => Tombstone(id) with { Value = new ConnectStruct(RowSchema, [id, name]) };

    protected ConnectRecord Fields(params (string Name, ConnectSchema Schema, object? Value)[] fields) => Tombstone(1) with
    {
        Value = new ConnectStruct(
            ConnectSchema.Struct(fields.Select(static field => new ConnectField(field.Name, field.Schema))),
            [.. fields.Select(static field => field.Value)]),
    };

    protected static ConnectSchema Debezium(ConnectSchema schema, string name) => schema with { Name = "io.debezium." + name };

    protected static ConnectInstant At(string utc) => ConnectInstant.From(DateTimeOffset.Parse(utc + "Z"));

    protected static ConnectStruct ValueOf(ConnectRecord record) => (ConnectStruct)record.Value.Value!;

    protected static string Json(ConnectRecord record) =>
        Encoding.UTF8.GetString(new ConnectJsonWriter { NumericDecimals = true }.Payload(record.Value));

    protected static string Types(ConnectRecord record) =>
        string.Join(' ', record.Value.Schema!.Fields.Select(static field => $"{field.Schema}".Split('.')[^1]));

    protected static async Task<string> ReadIdsAsync(SourceHarness source, int count) =>
        string.Join(' ', (await source.ReadAsync(count)).Select(static record => ValueOf(record)["id"]));

    protected async Task<ConnectRecord> ReadFirstAsync(string settings = "")
    {
        await using var source = Source(settings);
        return (await source.ReadAsync(1))[0];
    }
}
