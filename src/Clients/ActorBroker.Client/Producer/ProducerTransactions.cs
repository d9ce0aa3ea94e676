using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// The transactions of a producer with a transactional id: which calls are allowed when, and the requests that start and
/// end them. From <c>transaction.version</c> 2 (KIP-890), leaders add their partitions and each transaction has a new epoch.
/// Below it, the producer adds them, and requests a new epoch only when the old one is no longer safe (KIP-360).
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle.")]
internal sealed class ProducerTransactions(ClusterClient cluster, ProducerOptions options)
{
    private readonly string transactionalId = options.TransactionalId!;
    private readonly TransactionalOffsetCommitter committer = new(options.TransactionalId!);
    private readonly TransactionChannel channel = new(cluster, options.TransactionalId!);
    private readonly Lock gate = new();
    private volatile ProducerIdentity identity = ProducerIdentity.None;

    /// <summary>The registrar of the latest transaction; null if leaders add their partitions.</summary>
    private volatile TransactionRegistrar? registrar;
    private Phase phase;
    private bool hasBegun;

    /// <summary>Whether the coordinator has ended the transaction, and only the new epoch is outstanding.</summary>
    private bool awaitsEpoch;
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

    /// <summary>Gets or sets the callback for partitions that were added to the transaction, or could not be added.</summary>
    public Action<IReadOnlyList<TopicPartition>, KafkaException?>? PartitionsAdded { get; set; }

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

        await RenewEpochAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns whether records may be sent to the partition now. If not, <see cref="PartitionsAdded"/> follows.</summary>
    public bool MayWrite(TopicPartition partition) => registrar?.Ensure(partition) ?? true;

    /// <inheritdoc cref="TransactionChannel.VersionOf"/>
    public short ProduceVersionOf(BrokerConnection connection) => channel.VersionOf(ApiKey.Produce, connection);

    public void Begin()
    {
        lock (gate)
        {
            ThrowIfFenced();
            Expect(phase == Phase.Ready, phase == Phase.New ? "transactions are not initialized" : "a transaction is already open");
            phase = Phase.Open;
            aborting = new CancellationTokenSource();
            registrar = channel.IsExplicit ? new(channel, transactionalId, identity, OnPartitionsAdded, aborting.Token) : null;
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
    /// <param name="member">Returns the member for each attempt.</param>
    /// <param name="followsGenerations">Whether an outdated generation is retried, because <paramref name="member"/> may change.</param>
    public async Task SendOffsetsAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, Func<ConsumerGroupMetadata> member, bool followsGenerations,
        CancellationToken cancellation)
    {
        offsets = offsets.ToDictionary(); // The caller may reuse its dictionary without awaiting this call.
        Enter();
        try
        {
            if (offsets.Count == 0)
            {
                return;
            }

            var groupId = member().GroupId;
            KafkaException? rejection = null;
            if (registrar is { } current)
            {
                await current.AddGroupAsync(groupId, cancellation).ConfigureAwait(false);
            }

            await cluster.RetryAsync(
                async token =>
                {
                    var node = await cluster.FindCoordinatorAsync(groupId, CoordinatorKind.Group, token).ConfigureAwait(false);
                    var connection = await cluster.ConnectAsync(node, ConnectionPurpose.General, token).ConfigureAwait(false);
                    var (version, group) = (channel.VersionOf(ApiKey.TxnOffsetCommit, connection), member());
                    try
                    {
                        await committer.CommitAsync(connection, version, identity, group, offsets, token).ConfigureAwait(false);
                        return true;
                    }
                    catch (KafkaException error)
                    {
                        rejection = error;
                        if (error.Error is ErrorCode.NetworkException or ErrorCode.RequestTimedOut)
                        {
                            channel.HasLostResponse = true;
                        }

                        throw;
                    }
                },
                cancellation,
                error => followsGenerations && error == rejection && error.Error == ErrorCode.IllegalGeneration).ConfigureAwait(false);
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
    /// <param name="isLast">Whether the producer is closing, and needs no new epoch.</param>
    public async Task EndAsync(bool isCommit, bool isLast, CancellationToken cancellation)
    {
        if (!isCommit && registrar is { } current)
        {
            await current.WhenIdleAsync().WaitAsync(cancellation).ConfigureAwait(false);
        }

        lock (gate)
        {
            ThrowIfFenced();
            if (isCommit)
            {
                ThrowIfFailed();
            }

            if (!(registrar?.HasRequested ?? hasBegun))
            {
                (phase, hasBegun, failure) = (Phase.Ready, false, null);
                return;
            }

            phase = isCommit ? Phase.Committing : Phase.Aborting;
        }

        try
        {
            if (!awaitsEpoch)
            {
                await SendEndAsync(isCommit, isLast, cancellation).ConfigureAwait(false);
            }

            if (awaitsEpoch)
            {
                await RenewEpochAsync(cancellation).ConfigureAwait(false);
            }
        }
        catch (KafkaException problem) when (!problem.IsRetriable)
        {
            Refuse(problem, isFinal: !isCommit || awaitsEpoch);
            if (!isCommit || !awaitsEpoch)
            {
                throw; // A commit that is final succeeds, and the next call reports the error.
            }
        }
    }

    private async Task SendEndAsync(bool isCommit, bool isLast, CancellationToken cancellation)
    {
        var request = new EndTxnRequest
        {
            TransactionalId = transactionalId,
            ProducerId = identity.ProducerId,
            ProducerEpoch = identity.Epoch,
            Committed = isCommit,
        };

        // If no request has opened the transaction, a coordinator below level 2 has nothing to abort.
        var mayBeUnknown = !isCommit && registrar is not { IsOngoing: true };
        var response = await channel.SendAsync<EndTxnResponse>(request, ErrorOf, cancellation).ConfigureAwait(false);
        lock (gate)
        {
            if (response is { ErrorCode: ErrorCode.None, ProducerId: >= 0 })
            {
                Adopt(response.ProducerId, response.ProducerEpoch);
            }
            else if (!isLast && (failure is not null || channel.HasLostResponse || channel.OffersImplicit || !channel.IsExplicit))
            {
                // A failed batch leaves a gap in the sequences, a late request could join the next transaction, and the other
                // protocol starts with a new epoch.
                awaitsEpoch = true;
            }
            else
            {
                (phase, hasBegun, failure) = (Phase.Ready, false, null);
            }
        }

        KafkaException? ErrorOf(EndTxnResponse answer) =>
            answer.ErrorCode == ErrorCode.InvalidTxnState && mayBeUnknown && (channel.IsExplicit || !channel.OffersImplicit)
                ? null
                : channel.ErrorOf(answer.ErrorCode);
    }

    /// <summary>Requests the first epoch, or the next one. The coordinator rejects the latter if the producer was fenced.</summary>
    private async Task RenewEpochAsync(CancellationToken cancellation)
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = transactionalId,
            TransactionTimeoutMs = options.TransactionTimeoutMs,
            ProducerId = identity.ProducerId,
            ProducerEpoch = identity.Epoch,
        };
        var response = await channel.SendAsync<InitProducerIdResponse>(request, answer => channel.ErrorOf(answer.ErrorCode), cancellation)
            .ConfigureAwait(false);
        lock (gate)
        {
            Adopt(response.ProducerId, response.ProducerEpoch);
        }
    }

    /// <summary>Starts using a new epoch, which is also the only safe moment to change the protocol.</summary>
    private void Adopt(long producerId, short epoch)
    {
        identity = new ProducerIdentity(producerId, epoch, identity.Generation + 1);
        (channel.IsExplicit, channel.HasLostResponse) = (!channel.OffersImplicit, false);
        (phase, hasBegun, awaitsEpoch, failure) = (Phase.Ready, false, false, null);
    }

    private void OnPartitionsAdded(IReadOnlyList<TopicPartition> partitions, KafkaException? error)
    {
        if (error is { IsRetriable: false })
        {
            Refuse(error, isFinal: false);
        }

        PartitionsAdded?.Invoke(partitions, error);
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
