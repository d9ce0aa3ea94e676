namespace ClientSimulation;

internal enum RequestFault
{
    None,

    /// <summary>The connection is reset before the broker receives the request.</summary>
    LostRequest,

    /// <summary>The connection is reset, and the broker receives the request later, possibly after its retry.</summary>
    LateRequest,

    /// <summary>The broker handles the request, and the connection is reset.</summary>
    LostResponse,

    /// <summary>The broker handles the request, and the client receives nothing more on the connection.</summary>
    Timeout,

    SlowResponse,

    /// <summary>The client receives a retriable error, and the broker does not receive the request.</summary>
    Rejection,

    /// <summary>The client receives a retriable error, although the broker has handled the request.</summary>
    ErrorAfterWrite,
}

/// <summary>Chooses faults for requests, and builds the error responses that a broker could send.</summary>
internal static class RequestFaults
{
    public static RequestFault Choose(IApiRequest request, Dice dice, double rate) =>
        !dice.Chance(request.ApiKey is ApiKey.Produce or ApiKey.EndTxn ? 2 * rate : rate) ? RequestFault.None : dice.Next(100) switch
        {
            < 10 => RequestFault.LostRequest,
            < 20 => RequestFault.LateRequest,
            < 45 => RequestFault.LostResponse,
            < 48 => RequestFault.Timeout,
            < 70 when ErrorsOf(request.ApiKey).Length > 0 => RequestFault.Rejection,
            < 85 when request.ApiKey is ApiKey.Produce or ApiKey.EndTxn or ApiKey.OffsetCommit or ApiKey.TxnOffsetCommit =>
                RequestFault.ErrorAfterWrite,
            _ => RequestFault.SlowResponse,
        };

    public static IApiResponse ErrorResponse(WireExchange exchange, Dice dice)
    {
        var error = (exchange.Fault, exchange.Request.ApiKey) switch
        {
            (RequestFault.Rejection, var api) => dice.Pick(ErrorsOf(api)),
            (_, ApiKey.Produce) =>
                dice.Pick(ErrorCode.NotEnoughReplicasAfterAppend, ErrorCode.RequestTimedOut, ErrorCode.NotLeaderOrFollower),
            _ => dice.Pick(ErrorCode.NotCoordinator, ErrorCode.CoordinatorNotAvailable),
        };
        return ErrorAnswers.Of(exchange.Request, exchange.Version, error)!;
    }

    /// <summary>Returns the response for a client without the Read permission; null if the request is not a fetch.</summary>
    public static IApiResponse? Deny(WireExchange exchange) => exchange.Request switch
    {
        FetchRequest fetch => ErrorAnswers.Of(fetch, exchange.Version, ErrorCode.TopicAuthorizationFailed),

        // The request that opens a new session lists all partitions.
        ShareFetchRequest { ShareSessionEpoch: > 0 } => new ShareFetchResponse { ErrorCode = ErrorCode.ShareSessionNotFound },
        ShareFetchRequest fetch => new ShareFetchResponse
        {
            Responses = fetch.Topics.ConvertAll(topic => new ShareFetchResponse.ShareFetchableTopicResponse
            {
                TopicId = topic.TopicId,
                Partitions = topic.Partitions.ConvertAll(partition => new ShareFetchResponse.PartitionData
                {
                    PartitionIndex = partition.PartitionIndex,
                    ErrorCode = ErrorCode.TopicAuthorizationFailed,
                }),
            }),
        },
        _ => null,
    };

    private static ErrorCode[] ErrorsOf(ApiKey api) => api switch
    {
        ApiKey.Produce => [ErrorCode.NotLeaderOrFollower, ErrorCode.NotEnoughReplicas, ErrorCode.UnknownTopicOrPartition],
        ApiKey.Fetch or ApiKey.ListOffsets =>
            [ErrorCode.NotLeaderOrFollower, ErrorCode.UnknownLeaderEpoch, ErrorCode.UnknownTopicOrPartition],
        ApiKey.FindCoordinator => [ErrorCode.CoordinatorNotAvailable],
        ApiKey.ShareFetch or ApiKey.ShareAcknowledge => [ErrorCode.ShareSessionNotFound],
        ApiKey.InitProducerId or ApiKey.EndTxn or ApiKey.TxnOffsetCommit or ApiKey.OffsetCommit or ApiKey.OffsetFetch
            or ApiKey.JoinGroup or ApiKey.SyncGroup or ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat or ApiKey.ShareGroupHeartbeat =>
            [ErrorCode.NotCoordinator, ErrorCode.CoordinatorNotAvailable, ErrorCode.CoordinatorLoadInProgress],
        _ => [],
    };
}
