namespace ActorBroker.Schemas;

/// <summary>The id or the GUID by which a key or value names its schema.</summary>
internal readonly record struct SchemaPointer(int Id, Guid? Guid = null)
{
    /// <summary>Gets the encoded size in bytes, without message indexes.</summary>
    public int Length => Guid is null ? ConfluentFraming.IdPrefixBytes : ConfluentFraming.GuidPrefixBytes;

    /// <param name="bytes">The schema id header if the record has one, and otherwise the key or value.</param>
    public static SchemaPointer? Read(ReadOnlySpan<byte> bytes) =>
        ConfluentFraming.ReadId(bytes) is { } id ? new SchemaPointer(id, null)
        : ConfluentFraming.ReadGuid(bytes) is { } guid ? new SchemaPointer(0, guid)
        : null;

    public override string ToString() => Guid is null ? $"id {Id}" : $"GUID {Guid}";
}
