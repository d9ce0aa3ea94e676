using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Debezium;

namespace ActorBroker.Connectors.Tests.Debezium;

/// <summary>Builds change events and transforms for the tests of Debezium's transforms.</summary>
internal static class ChangeEvents
{
    public const long CapturedMs = 1_700_000_000_000;

    private static readonly ConnectStruct Source = new(ConnectSchema.Struct(new ConnectField("lsn", ConnectSchema.Int64)), [7L]);

    public static ConnectStruct Row(string name, params (string Name, ConnectSchema Schema, object? Value)[] columns) => new(
        ConnectSchema.Struct(columns.Select(static column => new ConnectField(column.Name, column.Schema)))
            with { Name = name, IsOptional = true },
        [.. columns.Select(static column => column.Value)]);

    public static ConnectRecord Change(string topic, string operation, ConnectStruct? before, ConnectStruct? after) => new()
    {
        Topic = topic,
        Value = new ConnectStruct(
            DebeziumSchemas.Envelope(topic + ".Envelope", (after ?? before)!.Schema, Source.Schema),
            [before, after, Source, null, operation, CapturedMs, null, null]),
    };

    /// <param name="settings">Pairs such as <c>a=1 b=2</c>.</param>
    public static T Create<T>(string settings = "", PluginContext? context = null)
        where T : Plugin, new() => PluginHarness.Create<T>(
        settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static setting => setting.Split('=', 2))
            .ToDictionary(static pair => pair[0], static string? (pair) => pair[1]),
        context);

    public static string JsonOf(ConnectData data) => Encoding.UTF8.GetString(new ConnectJsonWriter().Payload(data));

    public static string Headers(ConnectRecord record) =>
        string.Join(' ', record.Headers.Select(static header => $"{header.Name}={JavaText.Of(header.Data.Value)}"));
}
