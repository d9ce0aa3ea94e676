namespace ActorBroker.Protocol;

/// <summary>ActorBroker's own APIs, which are not in <see cref="ApiCatalog"/>.</summary>
internal static class PrivateApis
{
    public const ApiKey MaxKey = DeletedTopicsApi.Key;

    public static bool IsPrivate(this ApiKey key) => key is >= ClusterLinksApi.Key and <= MaxKey;

    /// <summary>Returns the name of an API for logs and metrics.</summary>
    public static string DisplayName(this ApiKey key) => key switch
    {
        ClusterLinksApi.Key => ClusterLinksApi.Name,
        RestoreTopicApi.Key => RestoreTopicApi.Name,
        BackupApis.ControlKey => BackupApis.ControlName,
        BackupApis.BatchesKey => BackupApis.BatchesName,
        SteerGroupApi.Key => SteerGroupApi.Name,
        DeletedTopicsApi.Key => DeletedTopicsApi.Name,
        _ => key.ToString(),
    };

    /// <summary>Creates an empty response of any API.</summary>
    public static IApiResponse CreateResponse(ApiKey key) => key switch
    {
        ClusterLinksApi.Key => new ClusterLinksResponse(),
        RestoreTopicApi.Key => new RestoreTopicResponse(),
        BackupApis.ControlKey => new BackupControlResponse(),
        BackupApis.BatchesKey => new RestoreBatchesResponse(),
        SteerGroupApi.Key => new SteerGroupResponse(),
        DeletedTopicsApi.Key => new DeletedTopicsResponse(),
        _ => ApiCatalog.CreateResponse(key),
    };
}

/// <summary>The request of a private API whose arguments are JSON.</summary>
internal abstract class JsonApiRequest(ApiKey key) : IApiRequest
{
    public ApiKey ApiKey => key;

    public byte[] Json { get; set; } = [];

    public void Read(ref ProtocolReader reader, short version)
    {
        reader.EnterMessage(GetType().Name);
        Json = reader.ReadBytes(compact: true).ToArray();
    }

    public void Write(ProtocolWriter writer, short version) => writer.WriteBytes(Json, compact: true);
}

/// <summary>The response of a private API: a JSON result or an error.</summary>
internal abstract class JsonApiResponse(ApiKey key) : IErrorResponse, IThrottledResponse
{
    public ApiKey ApiKey => key;

    public int ThrottleTimeMs { get; set; }

    public ErrorCode ErrorCode { get; set; }

    public string? ErrorMessage { get; set; }

    public byte[] Json { get; set; } = [];

    public void Read(ref ProtocolReader reader, short version)
    {
        reader.EnterMessage(GetType().Name);
        ThrottleTimeMs = reader.ReadInt32();
        ErrorCode = reader.ReadErrorCode();
        ErrorMessage = reader.ReadNullableString(compact: true);
        Json = reader.ReadBytes(compact: true).ToArray();
    }

    public void Write(ProtocolWriter writer, short version)
    {
        writer.WriteInt32(ThrottleTimeMs);
        writer.WriteErrorCode(ErrorCode);
        writer.WriteNullableString(ErrorMessage, compact: true);
        writer.WriteBytes(Json, compact: true);
    }
}
