using ActorBroker.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.InternalTopics;

/// <summary>How one of Kafka's metadata records and an event are each other.</summary>
internal sealed class MetadataRecordKind
{
    private readonly Func<ITypedRecord> create;
    private readonly Func<MetadataEvent, (ITypedRecord Record, short Version)>? write;
    private readonly Func<ITypedRecord, MetadataEvent> read;

    private MetadataRecordKind(Type? eventType, Func<ITypedRecord> create, Func<MetadataEvent, (ITypedRecord Record, short Version)>? write, Func<ITypedRecord, MetadataEvent> read)
    {
        (EventType, RecordType) = (eventType, create().RecordType);
        (this.create, this.write, this.read) = (create, write, read);
    }

    /// <summary>The class of the events that are written so; null for a record that is only read.</summary>
    public Type? EventType { get; }

    /// <summary>Kafka's number of the record.</summary>
    public int RecordType { get; }

    /// <summary>Declares the record that a kind of event is written as.</summary>
    /// <param name="write">The record, and the lowest version that holds what it says, so that a journal stays readable for older nodes as long as it can be.</param>
    public static MetadataRecordKind Of<TEvent, TRecord>(Func<TEvent, (TRecord Record, short Version)> write, Func<TRecord, TEvent> read)
        where TEvent : MetadataEvent
        where TRecord : ITypedRecord, new() =>
        new(typeof(TEvent), static () => new TRecord(), change => write((TEvent)change), record => read((TRecord)record));

    /// <summary>Declares a record that journals may have, and that is not written: another one says the same.</summary>
    public static MetadataRecordKind OnlyRead<TRecord>(Func<TRecord, MetadataEvent> read)
        where TRecord : ITypedRecord, new() => new(null, static () => new TRecord(), null, record => read((TRecord)record));

    public (ITypedRecord Record, short Version) Write(MetadataEvent change) => write!(change);

    /// <exception cref="ProtocolException">The bytes are no such record.</exception>
    public MetadataEvent Read(ref ProtocolReader reader, short version)
    {
        var record = create();
        record.Read(ref reader, version);
        return read(record);
    }
}
