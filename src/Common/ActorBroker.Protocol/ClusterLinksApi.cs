namespace ActorBroker.Protocol;

/// <summary>
/// ActorBroker's private API for cluster links (docs/formats/cluster-links-api.md). It is not in <see cref="ApiCatalog"/>, which
/// describes Kafka's protocol, and ApiVersions does not list it.
/// </summary>
internal static class ClusterLinksApi
{
    public const ApiKey Key = (ApiKey)1100;
    public const string Name = "ClusterLinks";
}

/// <summary>The operations of the ClusterLinks API, by their number on the wire.</summary>
internal enum ClusterLinkAction : sbyte
{
    List = 0,
    Describe = 1,
    Create = 2,
    Alter = 3,
    Pause = 4,
    Resume = 5,
    Promote = 6,
    Failover = 7,
    Reverse = 8,
    Delete = 9,
    Verify = 10,

    /// <summary>Returns the status of the partitions that the receiving broker leads.</summary>
    NodeStatus = 11,
}

/// <summary>An action and its arguments.</summary>
internal sealed class ClusterLinksRequest : IApiRequest
{
    public ApiKey ApiKey => ClusterLinksApi.Key;

    public ClusterLinkAction Action { get; set; }

    public bool IsChange =>
        Action is not (ClusterLinkAction.List or ClusterLinkAction.Describe or ClusterLinkAction.Verify or ClusterLinkAction.NodeStatus);

    /// <summary>Gets or sets the arguments, which may contain secrets.</summary>
    public byte[] Json { get; set; } = [];

    public void Read(ref ProtocolReader reader, short version)
    {
        reader.EnterMessage(nameof(ClusterLinksRequest));
        Action = (ClusterLinkAction)reader.ReadInt8();
        Json = reader.ReadBytes(compact: true).ToArray();
    }

    public void Write(ProtocolWriter writer, short version)
    {
        writer.WriteInt8((sbyte)Action);
        writer.WriteBytes(Json, compact: true);
    }
}

/// <summary>The result of an action, or its error.</summary>
internal sealed class ClusterLinksResponse() : JsonApiResponse(ClusterLinksApi.Key)
{
    /// <summary>Gets or sets the audit entry of a change, without secrets. It is not sent.</summary>
    public (string Link, string Change)? Audit { get; set; }
}
