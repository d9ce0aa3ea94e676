using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Sends the requests of one transactional id to its coordinator, with retries, in the versions of the current protocol.</summary>
internal sealed class TransactionChannel(ClusterClient cluster, string transactionalId)
{
    private const string Feature = "transaction.version";
    private const short ImplicitLevel = 2;
    private const int MaxMarkerWaitMs = 64;

    private volatile BrokerAddress? coordinator;
    private volatile bool isExplicit;
    private volatile bool offersImplicit;
    private volatile bool hasLostResponse;

    /// <summary>
    /// Gets or sets whether the producer adds partitions and groups itself, as it must below <c>transaction.version</c> 2.
    /// It changes only between transactions.
    /// </summary>
    public bool IsExplicit { get => isExplicit; set => isExplicit = value; }

    /// <summary>Gets whether the coordinator that responded last was at <c>transaction.version</c> 2 or later (KIP-890).</summary>
    public bool OffersImplicit => offersImplicit;

    /// <summary>Gets or sets whether a request got no response, so that it may still reach a broker.</summary>
    public bool HasLostResponse { get => hasLostResponse; set => hasLostResponse = value; }

    /// <summary>Returns a request's version, from which the broker infers the protocol.</summary>
    /// <exception cref="KafkaException">The broker does not support the protocol of the open transaction.</exception>
    public short VersionOf(ApiKey key, BrokerConnection connection)
    {
        var newest = connection.Versions.Choose(key);
        short lastExplicit = key switch
        {
            ApiKey.Produce => 11,
            ApiKey.TxnOffsetCommit or ApiKey.EndTxn => 4,
            ApiKey.AddPartitionsToTxn => 3, // Later versions are for brokers.
            _ => short.MaxValue,
        };
        if (!isExplicit && newest <= lastExplicit && key is ApiKey.Produce or ApiKey.TxnOffsetCommit)
        {
            // The broker would write outside the transaction.
            throw new KafkaException(
                ErrorCode.TransactionAbortable,
                $"{connection.Address} no longer supports {Feature} {ImplicitLevel}. Abort the transaction and retry it.");
        }

        return isExplicit ? short.Min(newest, lastExplicit) : newest;
    }

    /// <summary>Returns the coordinator's first successful response.</summary>
    /// <param name="errorOf">Returns the error of a response, or null if it has none.</param>
    public Task<TResponse> SendAsync<TResponse>(
        IApiRequest request, Func<TResponse, KafkaException?> errorOf, CancellationToken cancellation)
        where TResponse : IApiResponse, new()
    {
        var markerWaitMs = 1;
        return cluster.RetryAsync(
            async token =>
            {
                while (true)
                {
                    try
                    {
                        var response = await SendOnceAsync<TResponse>(request, token).ConfigureAwait(false);
                        return errorOf(response) is { } error ? throw error : response;
                    }
                    catch (KafkaException error) when (error.Error == ErrorCode.ConcurrentTransactions && markerWaitMs < MaxMarkerWaitMs)
                    {
                        // The previous transaction's markers usually take far less time than the retry backoff.
                        await Task.Delay(markerWaitMs *= 2, token).ConfigureAwait(false);
                    }
                    catch (KafkaException error) when (error.Error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable
                        or ErrorCode.NetworkException or ErrorCode.RequestTimedOut)
                    {
                        coordinator = null;
                        throw;
                    }
                }
            },
            cancellation);
    }

    /// <summary>Returns the exception for a coordinator's error code, or null for success.</summary>
    public KafkaException? ErrorOf(ErrorCode code) => code == ErrorCode.None
        ? null
        : new(code == ErrorCode.InvalidProducerEpoch ? ErrorCode.ProducerFenced : code, $"transactional id {transactionalId}");

    private async Task<TResponse> SendOnceAsync<TResponse>(IApiRequest request, CancellationToken cancellation)
        where TResponse : IApiResponse, new()
    {
        var node = coordinator
            ??= await cluster.FindCoordinatorAsync(transactionalId, CoordinatorKind.Transaction, cancellation).ConfigureAwait(false);
        var connection = await cluster.ConnectAsync(node, ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        try
        {
            var version = VersionOf(request.ApiKey, connection);
            var response = await connection.SendAsync<TResponse>(request, version, cancellation).ConfigureAwait(false);
            offersImplicit = connection.Versions.LevelOf(Feature) >= ImplicitLevel;
            return response;
        }
        catch
        {
            hasLostResponse = true;
            throw;
        }
    }
}
