using System.Buffers;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>Converts keys or values to bytes and back. A serde never sees null, and must be thread-safe.</summary>
public abstract class Serde<T>
{
    /// <summary>Gets the number of trailing key bytes that do not affect the partition: a window's bounds.</summary>
    internal virtual int WindowSuffixLength => 0;

    /// <summary>Appends the bytes of <paramref name="value"/> to <paramref name="output"/>.</summary>
    public abstract void Serialize(T value, IBufferWriter<byte> output);

    /// <summary>Returns the value that <paramref name="bytes"/> encode, or throws if they are not valid.</summary>
    public abstract T Deserialize(ReadOnlySpan<byte> bytes);

    /// <summary>Returns the serde for one topic's keys or values. Override it if the bytes depend on the topic.</summary>
    public virtual Serde<T> ForTopic(string topic, bool isKey) => this;

    /// <summary>Returns the bytes of <paramref name="value"/> in a new array.</summary>
    public byte[] Serialize(T value)
    {
        var output = new ArrayBufferWriter<byte>(32);
        Serialize(value, output);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Deserializes the key or value of a source record, whose headers may name its schema.</summary>
    internal virtual T Deserialize(ReadOnlySpan<byte> bytes, IReadOnlyList<RecordHeader> headers) => Deserialize(bytes);

    /// <summary>Removes the headers that describe a source record's bytes, because they do not describe its results.</summary>
    internal virtual RecordHeader[]? WithoutFraming(RecordHeader[]? headers) => headers;

    /// <summary>Returns the serde for stores and internal topics. Call it before <see cref="ForTopic"/>.</summary>
    internal virtual Serde<T> ForState() => this;

    /// <summary>Returns the serde for hashing rows, whose bytes are never read. Call it before <see cref="ForTopic"/>.</summary>
    internal virtual Serde<T> ForHash() => this;

    /// <summary>Returns the serde for the keys of one store. Call it after <see cref="ForTopic"/>.</summary>
    /// <param name="findKeys">Returns the key of each row that has the given key, or of every row for null.</param>
    internal virtual Serde<T> ForStore(Func<byte[]?, IEnumerable<byte[]>> findKeys) => this;

    /// <summary>Returns the serde for the keys of one sink. Call it after <see cref="ForTopic"/>.</summary>
    internal virtual Serde<T> ForPartitions(Func<int> count) => this;
}
