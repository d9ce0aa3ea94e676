using System.Buffers;
using ActorBroker.Connect.Serdes;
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

    public static Serde<SqlKey> ForTopic(SqlSource source, IConverterRegistry? registry)
    {
        var part = source.KeyPart;
        var count = part.Columns.Count;
        if (count == 0)
        {
            return StreamSerdes.Create<SqlKey>(static (_, _) => { }, static _ => null!);
        }

        var (reader, writer) = (part.CreateReader(registry), part.CreateWriter(registry));
        return WithWindow(StreamSerdes.Create<SqlKey>((key, output) => writer.Write(key.Values, output), Read), source.Window);

        SqlKey Read(ReadOnlySpan<byte> bytes)
        {
            var values = new object?[count];
            return reader.Read(bytes, values) ? SqlKey.Of(values)! : null!;
        }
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
