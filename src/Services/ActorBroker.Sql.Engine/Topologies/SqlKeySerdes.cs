using System.Buffers;
using ActorBroker.Client.Serdes;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Topologies;

/// <summary>The encodings of keys in topics and stores.</summary>
internal static class SqlKeySerdes
{
    public static Serde<SqlKey> Internal(SqlKeyWindow? window = null) => WithWindow(
        StreamSerdes.Create<SqlKey>(
            static (key, output) => SqlRowSerde.Instance.Serialize(key.Values, output),
            static bytes => new(SqlRowSerde.Instance.Deserialize(bytes))),
        window);

    /// <summary>
    /// Returns the encoding for stores and internal topics that are partitioned like a source. Registry formats are
    /// replaced, because their bytes depend on a schema id.
    /// </summary>
    public static Serde<SqlKey> ForState(SqlSource source) =>
        source.KeyFormat.UsesRegistry ? Internal(source.Window) : ForTopic(source, null);

    public static Serde<SqlKey> ForTopic(SqlSource source, RecordCodec? registry)
    {
        var part = source.KeyPart;
        var count = part.Columns.Count;
        if (count == 0)
        {
            return StreamSerdes.Create<SqlKey>(static (_, _) => { }, static _ => null!);
        }

        var writer = part.CreateWriter(registry);
        return new SqlTopicSerde<SqlKey>(part.CreateReader(registry), isKey: true, read => WithWindow(
            StreamSerdes.Create<SqlKey>(
                (key, output) => writer.Write(key.Values, output),
                bytes => new object?[count] is var values && read(bytes, values) ? SqlKey.Of(values)! : null!),
            source.Window));
    }

    private static Serde<SqlKey> WithWindow(Serde<SqlKey> keys, SqlKeyWindow? window) => window switch
    {
        null => keys,
        { SizeMs: { } sizeMs } => new WindowedKeys(StreamSerdes.TimeWindowed(keys, TimeSpan.FromMilliseconds(sizeMs))),
        _ => new WindowedKeys(StreamSerdes.SessionWindowed(keys)),
    };

    private sealed class WindowedKeys(Serde<Windowed<SqlKey>> inner) : Serde<SqlKey>
    {
        internal override int WindowSuffixLength => inner.WindowSuffixLength;

        public override void Serialize(SqlKey value, IBufferWriter<byte> output) =>
            inner.Serialize(new(value, value.StartMs, value.EndMs), output);

        public override SqlKey Deserialize(ReadOnlySpan<byte> bytes) =>
            inner.Deserialize(bytes) is ({ } key, var startMs, var endMs) ? new(key.Values, startMs, endMs) : null!;
    }
}
