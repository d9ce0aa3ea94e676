namespace ActorBroker.Model.Figures;

/// <summary>Requests the clients that have recently written to or read from a node's topics.</summary>
/// <param name="Topic">Null for all topics.</param>
internal sealed record TopicClientsQuery(string? Topic);

/// <param name="IsComplete">False if the node has recently dropped clients, because its table was full.</param>
internal sealed record TopicClientsReport(IReadOnlyList<TopicClientFigures> Clients, bool IsComplete);

/// <summary>The traffic between a client and a topic, in one direction. Rates are per second.</summary>
/// <param name="RecordRate">Zero for a reader: the broker does not parse the batches that it serves.</param>
/// <param name="IdleMs">The time since the client's last records.</param>
/// <param name="ShareGroup">The group of a share fetch. Other requests do not name a group.</param>
internal sealed record TopicClientFigures(
    string Topic, bool IsWriter, string ClientId, string Principal, string Address, double ByteRate, double RecordRate, long IdleMs,
    string? ShareGroup = null);
