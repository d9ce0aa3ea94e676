using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>A record on its way through a topology.</summary>
public readonly record struct StreamRecord<TKey, TValue>
{
    private readonly RecordHeader[]? headers;

    /// <summary>Creates a record. A null value is a tombstone.</summary>
    public StreamRecord(TKey? key, TValue? value, long timestampMs, RecordHeader[]? headers = null)
        : this(new Maybe<TKey>(key), new Maybe<TValue>(value), timestampMs, headers)
    {
    }

    internal StreamRecord(Maybe<TKey> key, Maybe<TValue> value, long timestampMs, RecordHeader[]? headers = null)
    {
        (Key, HasKey, Value, HasValue, TimestampMs) = (key.Value, key.HasValue, value.Value, value.HasValue, timestampMs);
        this.headers = headers is [] ? null : headers;
    }

    /// <summary>Gets the key, or the type's default if <see cref="HasKey"/> is false.</summary>
    public TKey Key { get; }

    /// <summary>Gets the value, or the type's default if <see cref="HasValue"/> is false.</summary>
    public TValue Value { get; }

    /// <summary>Gets whether the key is not null. This also works for value types.</summary>
    public bool HasKey { get; }

    /// <summary>Gets whether the value is not null. This also works for value types.</summary>
    public bool HasValue { get; }

    /// <summary>Gets the timestamp in Unix milliseconds.</summary>
    public long TimestampMs { get; init; }

    /// <summary>Gets the headers. Other processors share the array, so replace it instead of changing it.</summary>
    public RecordHeader[] Headers { get => headers ?? []; init => headers = value is [] ? null : value; }

    internal Maybe<TKey> MaybeKey => new(Key, HasKey);

    internal Maybe<TValue> MaybeValue => new(Value, HasValue);

    /// <summary>Returns this record with another key.</summary>
    public StreamRecord<TResult, TValue> WithKey<TResult>(TResult? key) => new(new Maybe<TResult>(key), MaybeValue, TimestampMs, headers);

    /// <summary>Returns this record with another value.</summary>
    public StreamRecord<TKey, TResult> WithValue<TResult>(TResult? value) => WithMaybe(new Maybe<TResult>(value));

    /// <summary>Returns this record with a null value. This also works for value types.</summary>
    public StreamRecord<TKey, TValue> AsTombstone() => WithMaybe(default(Maybe<TValue>));

    internal StreamRecord<TKey, TResult> WithMaybe<TResult>(Maybe<TResult> value) => new(MaybeKey, value, TimestampMs, headers);
}
