using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.WebConsole.Tests.Messages;

internal static class SomeRecord
{
    public static ConsumeResult With(string? value = null, string? key = null, params (string Key, string? Value)[] headers) =>
        With(value is null ? null : Encoding.UTF8.GetBytes(value), key, headers);

    public static ConsumeResult With(byte[]? value, string? key = null, params (string Key, string? Value)[] headers) => new(
        new TopicPartition("orders", 2), 17, 1_700_000_000_000, Memory(key is null ? null : Encoding.UTF8.GetBytes(key)), Memory(value),
        [.. headers.Select(static header => new RecordHeader(header.Key, Memory(header.Value is null ? null : Encoding.UTF8.GetBytes(header.Value))))], 0);

    private static ReadOnlyMemory<byte>? Memory(byte[]? bytes)
    {
        if (bytes is null)
        {
            return null;
        }

        return bytes;
    }
}
