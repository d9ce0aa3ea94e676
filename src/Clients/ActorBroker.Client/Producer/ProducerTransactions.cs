using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// The transactions of a producer with a transactional id, one after the other, in the protocol of transaction.version 2 (KIP-890): leaders add their partitions themselves, and each end of a
/// transaction gives the producer another epoch. Knows which calls are allowed when, and asks the coordinator.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle.")]
internal sealed class ProducerTransactions(ClusterClient cluster, ProducerOptions options)
{
    private const string Feature = "transaction.version";
    private const short FeatureLevel = 2;

    private readonly string transactionalId = options.TransactionalId!;
    private readonly TransactionalOffsetCommitter committer = new(options.TransactionalId!);
    private readonly Lock gate = new();
    private volatile ProducerIdentity identity = ProducerIdentity.None;
    private volatile BrokerAddress? coordinator;
    private Phase phase;
    private bool hasBegun;
    private Exception? failure;
    private CancellationTokenSource aborting = new();
    private int activeCalls;

    /// <summary>Completes when the last call of a closed transaction exits; null while no caller waits for that.</summary>
    private TaskCompletionSource? idle;

    private enum Phase
    {
        /// <summary>No identity yet.</summary>
        New,

        /// <summary>No transaction is open.</summary>
        Ready,

        /// <summary>Takes records and offsets.</summary>
        Open,

        /// <summary>Takes nothing more; may still be committed or aborted.</summary>
        Closed,

        /// <summary>The coordinator was asked to commit, and may have done it.</summary>
        Committing,

        /// <summary>The coordinator was asked to abort, and may have done it.</summary>
        Aborting,

        /// <summary>Another producer has the transactional id, or this one may not use it.</summary>
        Fenced,
    }

    /// <summary>Under which records are written.</summary>
    public ProducerIdentity Identity => identity;

    public bool IsUnderWay
    {
        get
        {
            lock (gate)
            {
                return phase is Phase.Open or Phase.Closed or Phase.Aborting;
            }
        }
    }

    /// <summary>Gets an identity, which ends what an earlier producer of the transactional id left open, and fences it.</summary>
    public async Task InitAsync(CancellationToken cancellation)
    {
        lock (gate)
        {
            Expect(phase == Phase.New, "transactions are already initialized");
        }

        var request = new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = options.TransactionTimeoutMs };
        var response = await AskAsync<InitProducerIdResponse>(request, answer => answer.ErrorCode, cancellation).ConfigureAwait(false);
        lock (gate)
        {
            identity = new ProducerIdentity(response.ProducerId, response.ProducerEpoch, identity.Generation + 1);
            phase = Phase.Ready;
        }
    }

    public void Begin()
    {
        lock (gate)
        {
            ThrowIfFenced();
            Expect(phase == Phase.Ready, phase == Phase.New ? "transactions are not initialized" : "a transaction is already open");
            phase = Phase.Open;
            aborting = new CancellationTokenSource();
        }
    }

    /// <summary>Binds a call to the open transaction, which cannot end before the matching <see cref="Exit"/>.</summary>
    /// <returns>A token that is cancelled when the transaction is aborted.</returns>
    /// <exception cref="InvalidOperationException">No transaction is open.</exception>
    /// <exception cref="KafkaException">The open transaction can only be aborted.</exception>
    public CancellationToken Enter()
    {
        lock (gate)
        {
            ThrowIfFenced();
            Expect(phase == Phase.Open, "no transaction is open");
            ThrowIfFailed();
            activeCalls++;
            return aborting.Token;
        }
    }

    /// <param name="hasWritten">Whether the call may have added records or offsets to the transaction.</param>
    public void Exit(bool hasWritten)
    {
        lock (gate)
        {
            hasBegun |= hasWritten;
            if (--activeCalls == 0)
            {
                idle?.SetResult();
                idle = null;
            }
        }
    }

    /// <summary>A part of the open transaction is lost: from now on it can only be aborted.</summary>
    public void Fail(Exception problem)
    {
        lock (gate)
        {
            failure ??= problem;
        }
    }

    /// <summary>Commits offsets of a group with the open transaction.</summary>
    public async Task SendOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation)
    {
        offsets = offsets.ToDictionary(); // The caller may reuse its dictionary without awaiting this call.
        Enter();
        try
        {
            if (offsets.Count == 0)
            {
                return;
            }

            await cluster.RetryAsync(
                async token =>
                {
                    var node = await cluster.FindCoordinatorAsync(group.GroupId, CoordinatorKind.Group, token).ConfigureAwait(false);
                    var connection = await cluster.ConnectAsync(node, ConnectionPurpose.General, token).ConfigureAwait(false);
                    await committer.CommitAsync(connection, identity, group, offsets, token).ConfigureAwait(false);
                    return true;
                },
                cancellation).ConfigureAwait(false);
        }
        catch (KafkaException problem)
        {
            Refuse(problem, isFinal: false);
            throw;
        }
        catch (Exception problem)
        {
            Fail(problem);
            throw;
        }
        finally
        {
            Exit(hasWritten: offsets.Count > 0);
        }
    }

    /// <summary>Rejects further calls in the open transaction, and completes when the earlier calls have exited.</summary>
    public Task CloseAsync(bool isCommit)
    {
        lock (gate)
        {
            ThrowIfFenced();
            Expect(phase is Phase.Open or Phase.Closed or Phase.Committing or Phase.Aborting, "no transaction is open");
            Expect(phase != (isCommit ? Phase.Aborting : Phase.Committing),
                $"the transaction may already be {(isCommit ? "aborted" : "committed")}; only that operation can be retried");
            if (phase == Phase.Open)
            {
                phase = Phase.Closed;
            }

            if (!isCommit)
            {
                _ = aborting.CancelAsync();
            }

            return activeCalls == 0 ? Task.CompletedTask : (idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Has the coordinator end the transaction, when all of its records are delivered or given up. What time or a lost connection cut short can be tried again.</summary>
    public async Task EndAsync(bool isCommit, CancellationToken cancellation)
    {
        lock (gate)
        {
            ThrowIfFenced();
            if (isCommit)
            {
                ThrowIfFailed();
            }

            if (!hasBegun)
            {
                (phase, failure) = (Phase.Ready, null);
                return;
            }

            phase = isCommit ? Phase.Committing : Phase.Aborting;
        }

        var request = new EndTxnRequest { TransactionalId = transactionalId, ProducerId = identity.ProducerId, ProducerEpoch = identity.Epoch, Committed = isCommit };
        try
        {
            var response = await AskAsync<EndTxnResponse>(request, answer => answer.ErrorCode, cancellation).ConfigureAwait(false);
            lock (gate)
            {
                identity = new ProducerIdentity(response.ProducerId, response.ProducerEpoch, identity.Generation + 1);
                (phase, hasBegun, failure) = (Phase.Ready, false, null);
            }
        }
        catch (KafkaException problem) when (!problem.IsRetriable)
        {
            Refuse(problem, isFinal: !isCommit);
            throw;
        }
    }

    /// <summary>A refusal leaves the way to abort, unless that was refused, or the transactional id is not this producer's any more.</summary>
    private void Refuse(KafkaException problem, bool isFinal)
    {
        lock (gate)
        {
            if (isFinal || problem.Error is ErrorCode.ProducerFenced or ErrorCode.TransactionalIdAuthorizationFailed)
            {
                phase = Phase.Fenced;
                failure = problem;
                return;
            }

            failure ??= problem;
            if (phase == Phase.Committing)
            {
                phase = Phase.Closed;
            }
        }
    }

    private Task<TResponse> AskAsync<TResponse>(IApiRequest request, Func<TResponse, ErrorCode> errorOf, CancellationToken cancellation)
        where TResponse : IApiResponse, new() => cluster.RetryAsync(
        async token =>
        {
            try
            {
                coordinator ??= await cluster.FindCoordinatorAsync(transactionalId, CoordinatorKind.Transaction, token).ConfigureAwait(false);
                var connection = await cluster.ConnectAsync(coordinator, ConnectionPurpose.Coordinator, token).ConfigureAwait(false);
                if (connection.Versions.LevelOf(Feature) < FeatureLevel)
                {
                    throw new KafkaException(ErrorCode.UnsupportedVersion,
                        $"this client requires {Feature} {FeatureLevel} for transactions, but the cluster is at level "
                        + $"{connection.Versions.LevelOf(Feature)}");
                }

                var response = await connection.SendAsync<TResponse>(request, token).ConfigureAwait(false);
                KafkaException.ThrowIf(errorOf(response), $"transactional id {transactionalId}");
                return response;
            }
            catch (KafkaException problem) when (problem.Error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.NetworkException or ErrorCode.RequestTimedOut)
            {
                coordinator = null;
                throw;
            }
        },
        cancellation);

    private void ThrowIfFenced()
    {
        if (phase == Phase.Fenced)
        {
            throw new KafkaException(((KafkaException)failure!).Error, "the producer had a fatal error; create a new producer", failure);
        }
    }

    private void ThrowIfFailed()
    {
        if (failure is not null)
        {
            throw new KafkaException(ErrorCode.TransactionAbortable, $"the transaction can only be aborted: {failure.Message}", failure);
        }
    }

    private static void Expect(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new InvalidOperationException(otherwise);
        }
    }
}
