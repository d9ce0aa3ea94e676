using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Supports holding input records, whose keys and values are slices of a whole fetch response.</summary>
internal static class InputRecords
{
    public static int PayloadBytes(this ConsumeResult record) =>
        record.Key.GetValueOrDefault().Length + record.Value.GetValueOrDefault().Length;

    /// <summary>Returns a copy that does not keep the fetch response in memory.</summary>
    public static ConsumeResult Detach(this ConsumeResult record) => record with { Key = Copy(record.Key), Value = Copy(record.Value) };

    private static ReadOnlyMemory<byte>? Copy(ReadOnlyMemory<byte>? field) =>
        field is { } present ? new ReadOnlyMemory<byte>(present.ToArray()) : field;
}
