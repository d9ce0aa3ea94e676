using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Producing;

/// <summary>
/// A produce request on its way: one append for each partition, the answer when all of them are decided. The request's frame stays
/// alive until then, since the appends write straight from it.
/// </summary>
internal sealed class ProduceOperation
{
    private const short FirstVersionWithLeader = 10;
    private const short FirstVersionWithTopicIds = 13;

    private readonly Broker broker;
    private readonly RequestContext context;
    private readonly RequiredAcks acks;
    private readonly ProduceResponse response = new();
    private volatile string? failure;
    private volatile bool anyElsewhere;
    private volatile Exception? defect;
    private DeferredAppends? deferred;
    private int undecided = 1;

    public ProduceOperation(Broker broker, RequestContext context, ProduceRequest request)
    {
        this.broker = broker;
        this.context = context;
        acks = (RequiredAcks)request.Acks;
        context.Times?.AwaitWrite();
    }

    internal RefusedBatches Refused => context.Connection.RefusedBatches;

    /// <summary>Validates every partition's batches and sends them to their leaders.</summary>
    /// <param name="transaction">Takes those that are part of a transaction; null when there are none.</param>
    public void Start(ProduceRequest request, TransactionalAppends? transaction = null)
    {
        try
        {
            foreach (var topic in request.TopicData)
            {
                var name = context.ApiVersion >= FirstVersionWithTopicIds ? broker.TopicNameOf(topic.TopicId) : topic.Name;
                var answers = new ProduceResponse.TopicProduceResponse { Name = topic.Name, TopicId = topic.TopicId };
                response.Responses.Add(answers);
                foreach (var data in topic.PartitionData)
                {
                    var answer = new ProduceResponse.PartitionProduceResponse { Index = data.Index };
                    answers.PartitionResponses.Add(answer);
                    StartOne(name, topic.TopicId, data, answer, transaction);
                }
            }
        }
        catch (Exception exception)
        {
            Abandon(exception);
        }

        if (deferred is not null)
        {
            deferred.Start(request.TimeoutMs, transaction);
            return;
        }

        transaction?.Send();
        Decided();
    }

    /// <summary>After a bug: appends that are on their way still write from the frame, so that the request ends after them, not here.</summary>
    public void Abandon(Exception exception) => defect = exception;

    /// <summary>Answers every partition with the same error.</summary>
    public void Refuse(ProduceRequest request, ErrorCode error, string message)
    {
        foreach (var topic in request.TopicData)
        {
            var name = broker.TopicNameOf(topic.TopicId) ?? topic.Name;
            context.Failures.OnProduceFailed(context, name, error, message, isSilent: acks == RequiredAcks.None);
            response.Responses.Add(new()
            {
                Name = topic.Name,
                TopicId = topic.TopicId,
                PartitionResponses = [.. topic.PartitionData.Select(data => new ProduceResponse.PartitionProduceResponse
                {
                    Index = data.Index,
                    ErrorCode = error,
                    BaseOffset = -1,
                    ErrorMessage = message,
                })],
            });
        }

        failure = message;
        Decided();
    }

    /// <param name="topic">Null when the id that the client named is not known.</param>
    /// <param name="id">Zero when it gave a name.</param>
    private void StartOne(string? topic, Guid id, ProduceRequest.PartitionProduceData data, ProduceResponse.PartitionProduceResponse answer, TransactionalAppends? transaction)
    {
        Partition? partition = null;
        var error = topic is null ? ErrorCode.UnknownTopicId : context.Check(AclOperation.Write, Resource.Topic(topic));
        if (error == ErrorCode.None)
        {
            error = broker.FindLeader(topic!, data.Index, LeaderEpoch.Unknown, out partition);
            if (TopicName.IsInternal(topic!) && error != ErrorCode.UnknownTopicOrPartition)
            {
                // Coordinators believe what they find there.
                Fail(answer, new ProduceError(ErrorCode.InvalidTopicException, $"Cannot append to internal topic {topic}."), new TopicPartition(topic!, data.Index));
                return;
            }

            if (broker.ServiceState.FindWriteRejection(context, broker.Cluster.Image, topic!) is { } reason)
            {
                Fail(answer, new ProduceError(ErrorCode.InvalidTopicException, reason), new TopicPartition(topic!, data.Index));
                return;
            }
        }

        if (error == ErrorCode.None && id != Guid.Empty && partition!.TopicId.Value != id)
        {
            // The replica here is still that of an older topic with the same name.
            error = ErrorCode.UnknownTopicId;
        }

        if (error != ErrorCode.None)
        {
            var unknown = new TopicPartition(topic ?? "", data.Index);
            if (data.Records is { } records && records.TryGetMemory(out var refused))
            {
                NoteRefused(unknown, refused.Span, error);
            }

            Fail(answer, new ProduceError(error), unknown);
            return;
        }

        // The replica checks too, and recognizes retries. This check gives the other batches the message that names the link.
        if (partition!.MirrorRejection is { Error: ReplicaError.ReadOnlyMirror } rejection && !IsIdempotent(data.Records))
        {
            partition.Traffic.Add(TopicCount.ProduceRequests);
            partition.Traffic.Add(TopicCount.FailedProduceRequests);
            Fail(answer, new ProduceError(rejection.Error.ToErrorCode(), rejection.Message), partition.Id);
            return;
        }

        var append = new PartitionAppend(this, partition, answer, acks)
        {
            NeedsSync = Origin == WriteOrigin.Routed && !partition.Config.IsFlushChosen,
        };
        if (append.TryValidate(data.Records, context.ApiVersion, broker.WallClockMs(), out var invalid))
        {
            context.Times?.Trace?.LinkWith(append.Batches.Span);
            var isDeferred = partition.Config.SchemaValidation is { } rules && TryDefer(append, rules);
            Interlocked.Increment(ref undecided);
            if (!isDeferred)
            {
                append.Send(transaction);
            }
        }
        else
        {
            Fail(answer, invalid, partition.Id);
        }
    }

    private WriteOrigin Origin => context.Connection.Appends ?? OriginClientIds.OriginOf(context.ClientId);

    private static bool IsIdempotent(RecordsPayload? records) => records is not null && records.TryGetMemory(out var bytes)
        && RecordBatchView.TryRead(bytes.Span, out var batch, out _) && batch is { HasProducerId: true, IsTransactional: false };

    /// <summary>Defers an append unless its schemas are known to be valid.</summary>
    private bool TryDefer(PartitionAppend append, SchemaValidation rules)
    {
        // The registry must be able to write its own topic even if validation is the default for all topics.
        var check = new BatchSchemaCheck(broker.SchemaValidator, append.Partition.Id.Topic, rules, append.Batches);
        if ((context.Connection.IsNode && Origin != WriteOrigin.Relayed) || check.PassesImmediately())
        {
            return false;
        }

        (deferred ??= new(broker.SchemaValidator, context, this)).Add(append, check);
        return true;
    }

    /// <summary>Attributes a successful append to the client.</summary>
    internal void NoteWritten(Partition partition, int bytes, int records) => broker.TopicClients?.Record(
        context.Connection, context.ClientId, partition.Id.Topic, partition.Traffic, isWrite: true, bytes, records);

    /// <summary>The producer will send the batches again, if the error passes.</summary>
    internal void NoteRefused(in TopicPartition partition, ReadOnlySpan<byte> batches, ErrorCode error)
    {
        if (error.IsRetriable() && error != ErrorCode.NotEnoughReplicasAfterAppend)
        {
            Refused.Add(partition, batches);
        }
    }

    /// <summary>From version 10 a producer that asked the wrong node learns where the leader is (KIP-951): by the image, which knows it before the replica does.</summary>
    internal void Fail(ProduceResponse.PartitionProduceResponse answer, in ProduceError error, TopicPartition partition)
    {
        failure ??= $"{error.Code} {error.Message}".TrimEnd();
        context.Failures.OnProduceFailed(context, partition.Topic, error.Code, error.Message, isSilent: acks == RequiredAcks.None);
        answer.ErrorCode = error.Code;
        answer.BaseOffset = -1;
        answer.LogStartOffset = -1;
        answer.ErrorMessage = error.Message;
        if (error.Code == ErrorCode.NotLeaderOrFollower && context.ApiVersion >= FirstVersionWithLeader
            && broker.PartitionOf(partition.Topic, partition.Partition) is { } known)
        {
            anyElsewhere = true;
            broker.Partitions.Failover.NoteClientTold();
            answer.CurrentLeader.LeaderId = known.Leader.Value;
            answer.CurrentLeader.LeaderEpoch = known.LeaderEpoch.Value;
        }
    }

    /// <summary>The records of a partition are in the log here, and wait for replicas or the disk.</summary>
    internal void BeginWait()
    {
        context.Times?.EndWrite();
        broker.WaitingAppends.Add(1);
    }

    internal void EndWait() => broker.WaitingAppends.Add(-1);

    internal void Decided()
    {
        if (Interlocked.Decrement(ref undecided) > 0)
        {
            return;
        }

        if (defect is { } exception)
        {
            context.Fail(exception);
        }
        else if (acks != RequiredAcks.None)
        {
            if (acks == RequiredAcks.All && failure is null)
            {
                context.Connection.NoteProgress();
            }

            AddLeaderEndpoints();
            context.Complete(response);
        }
        else if (failure is not null)
        {
            // Nobody waits for an answer that could say so: closing makes the producer refresh its metadata, as Kafka does.
            context.Refuse(failure);
        }
        else
        {
            context.CompleteWithoutResponse();
        }
    }

    private void AddLeaderEndpoints()
    {
        if (!anyElsewhere)
        {
            return;
        }

        var leaders = response.Responses.SelectMany(topic => topic.PartitionResponses).Select(answer => answer.CurrentLeader.LeaderId);
        foreach (var id in leaders.Where(id => id >= 0).Distinct())
        {
            if (broker.FindBroker(new(id), context.Connection) is { } leader)
            {
                response.NodeEndpoints.Add(new() { NodeId = id, Host = leader.Host, Port = leader.Port, Rack = leader.Rack });
            }
        }
    }
}
