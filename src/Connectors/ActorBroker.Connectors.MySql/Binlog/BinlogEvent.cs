namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>The event types. MariaDB's own start at 160.</summary>
internal enum BinlogEventType : byte
{
    Query = 2,
    Stop = 3,
    Rotate = 4,
    IntVariable = 5,
    AppendBlock = 9,
    DeleteFile = 11,
    RandomSeed = 13,
    UserVariable = 14,
    Format = 15,
    Xid = 16,
    BeginLoad = 17,
    ExecuteLoad = 18,
    TableMap = 19,
    WriteRowsV1 = 23,
    UpdateRowsV1 = 24,
    DeleteRowsV1 = 25,
    Incident = 26,
    Heartbeat = 27,
    Ignorable = 28,
    RowsQuery = 29,
    WriteRows = 30,
    UpdateRows = 31,
    DeleteRows = 32,
    Gtid = 33,
    AnonymousGtid = 34,
    PreviousGtids = 35,
    TransactionContext = 36,
    ViewChange = 37,
    XaPrepare = 38,
    PartialUpdateRows = 39,
    Payload = 40,
    HeartbeatV2 = 41,
    TaggedGtid = 42,
    AnnotateRows = 160,
    Checkpoint = 161,
    MariaDbGtid = 162,
    GtidList = 163,
    StartEncryption = 164,
    CompressedQuery = 165,
    CompressedWriteRowsV1 = 166,
    CompressedUpdateRowsV1 = 167,
    CompressedDeleteRowsV1 = 168,
}

/// <summary>An event without its header and checksum.</summary>
/// <param name="Start">Its position in the file; for an event in a compressed transaction, that of the transaction.</param>
internal readonly record struct BinlogEvent(
    BinlogEventType Type, uint Seconds, uint ServerId, long Start, long End, ReadOnlyMemory<byte> Body)
{
    /// <summary>Gets whether the event concerns the file or the connection, and belongs to no transaction.</summary>
    public bool IsControl => Type is BinlogEventType.Rotate or BinlogEventType.Format or BinlogEventType.Stop or BinlogEventType.Heartbeat
        or BinlogEventType.HeartbeatV2 or BinlogEventType.PreviousGtids or BinlogEventType.Checkpoint or BinlogEventType.GtidList
        or BinlogEventType.StartEncryption;
}

/// <summary>The binlog has something that the connector cannot turn into correct records.</summary>
internal sealed class BinlogException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Gets whether the server no longer has the position.</summary>
    public bool IsPositionLost { get; init; }
}
