using System.Text;
using ActorBroker.Connect.Plugins;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Connect.Tests;

public sealed class JsonExpansionTests
{
    [Theory]
    [InlineData("""{"type":"struct","fields":[{"field":"LONG","type":"int8","optional":true}]}""", "{}")]
    [InlineData("""{"type":"struct","fields":[{"field":"a","type":"string","default":"LONG"}]}""", "{}")]
    [InlineData("""{"type":"array","items":{"type":"string","default":"LONG"},"default":[null]}""", "null")]
    public async Task A_small_record_cannot_expand_without_limit(string items, string item)
    {
        await using var converter = new PluginCatalog([], NullLogger.Instance).Resolve(PluginKind.Converter, "JsonConverter", "converter")
            .Create<RecordConverter>(new Dictionary<string, string?>(), new());

        Assert.Contains("64 MiB", (await Assert.ThrowsAsync<ConnectDataException>(() => ReadAsync(1000))).Message);
        Assert.Equal(500, ((IReadOnlyList<object?>)(await ReadAsync(500)).Value!).Count);

        async Task<ConnectData> ReadAsync(int count)
        {
            var (schema, payload) = (items.Replace("LONG", new string('x', 100_000)), string.Join(',', Enumerable.Repeat(item, count)));
            var envelope = $$"""{"schema":{"items":{{schema}},"type":"array"},"payload":[{{payload}}]}""";
            return await converter.ReadAsync("t", Encoding.UTF8.GetBytes(envelope), default);
        }
    }
}
