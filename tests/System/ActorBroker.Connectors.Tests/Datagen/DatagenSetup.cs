using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Datagen;

namespace ActorBroker.Connectors.Tests.Datagen;

/// <summary>Configures Datagen without waits and with a fixed seed. Schemas are written with single quotes.</summary>
internal static class DatagenSetup
{
    public static Dictionary<string, string?> Settings(params string[] pairs)
    {
        var settings = new Dictionary<string, string?> { ["kafka.topic"] = "t", ["max.interval"] = "0", ["random.seed"] = "1" };
        Array.ForEach(pairs, pair => settings[pair.Split('=')[0]] = pair.Split('=', 2)[1]);
        return settings;
    }

    public static string Schema(string json) => "schema.string=" + json.Replace('\'', '"');

    /// <summary>Returns the setting for a record with one field, <c>v</c>.</summary>
    public static string Field(string type) => Schema($"{{'type':'record','name':'R','fields':[{{'name':'v','type':{type}}}]}}");

    public static string Hinted(string type, string hints) => Field($"{{'type':{type},'arg.properties':{{{hints}}}}}");

    public static DatagenConnector Create(params string[] pairs) => PluginHarness.Create<DatagenConnector>(Settings(pairs));

    public static async Task<IReadOnlyList<ConnectRecord>> ReadAsync(int count, params string[] pairs)
    {
        await using var source = new SourceHarness(() => Create([.. pairs, $"iterations={count}"]));
        return await source.ReadAsync(int.MaxValue);
    }

    public static async Task<List<T>> ValuesAsync<T>(int count, string schema, string field = "v") =>
        [.. (await ReadAsync(count, schema)).Select(record => (T)((ConnectStruct)record.Value.Value!)[field]!)];
}
