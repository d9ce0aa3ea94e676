namespace ClientSimulation;

/// <summary>One decoded request and its response.</summary>
internal sealed class WireExchange
{
    private readonly RequestPrelude header;
    private readonly int maxWaitMs;

    public WireExchange(byte[] frame)
    {
        var reader = new ProtocolReader(frame.AsMemory(sizeof(int)));
        header = ProtocolFrames.ReadRequestHeader(ref reader);
        Request = ApiCatalog.CreateRequest(header.ApiKey);
        Request.Read(ref reader, header.Version);

        // A broker's long poll takes real time. The connection delays an empty response in virtual time instead.
        if (Request is FetchRequest fetch)
        {
            (maxWaitMs, fetch.MaxWaitMs) = (fetch.MaxWaitMs, 0);
        }
        else if (Request is ShareFetchRequest shareFetch)
        {
            (maxWaitMs, shareFetch.MaxWaitMs) = (shareFetch.MaxWaitMs, 0);
        }
    }

    public IApiRequest Request { get; }

    public short Version => header.Version;

    public RequestFault Fault { get; set; }

    public TaskCompletionSource<IApiResponse> Response { get; } = new();

    /// <summary>Returns how long the broker would have held the response back.</summary>
    public int LongPollMs(IApiResponse response) => response switch
    {
        FetchResponse { ErrorCode: ErrorCode.None } fetch when fetch.Responses.SelectMany(topic => topic.Partitions)
            .All(partition => partition is { ErrorCode: ErrorCode.None, Records: null or { Size: 0 } }) => maxWaitMs,
        ShareFetchResponse { ErrorCode: ErrorCode.None } fetch when fetch.Responses.SelectMany(topic => topic.Partitions)
            .All(partition => partition is { ErrorCode: ErrorCode.None, AcquiredRecords.Count: 0 }) => maxWaitMs,
        _ => 0,
    };

    public byte[] EncodeRequest()
    {
        using var writer = new ProtocolWriter();
        ProtocolFrames.WriteRequest(writer, Request, Version, header.CorrelationId, header.ClientId);
        return writer.ToArray();
    }

    public byte[] EncodeResponse(IApiResponse response)
    {
        using var writer = new ProtocolWriter();
        ProtocolFrames.WriteResponse(writer, response, Version, header.CorrelationId);
        return writer.ToArray();
    }

    public IApiResponse DecodeResponse(byte[] frame)
    {
        var reader = new ProtocolReader(frame.AsMemory(sizeof(int)));
        ProtocolFrames.ReadResponseHeader(ref reader, header.ApiKey, Version);
        var response = ApiCatalog.CreateResponse(header.ApiKey);
        response.Read(ref reader, Version);
        return response;
    }
}
