using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Model;

namespace Simulation;

/// <summary>
/// A transactional producer as clients behave: one request at a time, again after silence, and with a new epoch when it does not know what became of a record. When it is told that it is out, it begins anew, unless
/// another one has its place.
/// </summary>
public sealed class SimProducer(World world, string id, TransactionVersion version)
{
    private const int TimeoutMs = 2_000;
    private const int PatienceMs = 300;

    private readonly Dictionary<int, int> sequences = [];
    private readonly HashSet<int> added = [];
    private readonly Queue<int> toWrite = new();
    private ProducerIdentity identity = ProducerIdentity.None;
    private SimTransaction? transaction;
    private NodeId coordinator = NodeId.None;
    private bool isCommit;
    private bool isSent;
    private bool wantsNewEpoch;
    private bool isFinishing;
    private bool isLast;

    /// <summary>The request that is waited for; 0 for none.</summary>
    private long awaited;

    public string Id => id;

    /// <summary>Whether another one was started in its place. It goes on until it hears of it.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>Whether it does nothing any more.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Commits one transaction more, and ends.</summary>
    /// <param name="isGone">Ends at once, whatever is open.</param>
    public void Finish(bool isGone) => (isFinishing, IsOver) = (true, IsOver || isGone);

    /// <summary>A producer that loses the connection to its coordinator looks the coordinator up again.</summary>
    public void OnDisconnected(NodeId node) => coordinator = coordinator == node ? NodeId.None : coordinator;

    public void Act()
    {
        if (IsOver)
        {
            return;
        }

        world.At(world.Between(5, 100), Act);
        if (world.Faults.IsActive && !IsReplaced && world.Chance(0.005))
        {
            world.Producers.Replace(this);
            IsOver |= world.Chance(0.5);
        }
        else if (awaited > 0)
        {
            return;
        }
        else if (coordinator == NodeId.None)
        {
            FindCoordinator();
        }
        else if (identity == ProducerIdentity.None || (wantsNewEpoch && transaction is null))
        {
            Init();
        }
        else if (transaction is null)
        {
            Begin();
        }
        else if (!isSent && !IsReplaced && version.RaisesEpoch && world.Faults.IsStraggler(0.1))
        {
            PauseUntilReplaced();
        }
        else if (toWrite.TryPeek(out var partition))
        {
            Write(transaction, partition);
        }
        else
        {
            End(transaction);
        }
    }

    /// <summary>Its first record is lost, and its abort arrives when a successor has run transactions.</summary>
    private void PauseUntilReplaced()
    {
        world.Producers.Replace(this);
        toWrite.Clear();
        (isSent, isCommit) = (true, false);
        var token = awaited = world.NewRecordId();
        world.At(world.Between(2_000, 6_000), () => Take(token, static () => { }));
    }

    private void FindCoordinator() => coordinator = LeaderOf(world.TransactionLaws.Topic, CoordinatorTopics.PartitionOf(id));

    /// <summary>By the image of whichever node answers.</summary>
    private NodeId LeaderOf(TopicId topic, int partition)
    {
        var node = world.Nodes[world.Random.Next(world.Nodes.Length)];
        return node.IsUp ? node.Image.FindTopic(topic)?.Partitions[partition].Leader ?? NodeId.None : NodeId.None;
    }

    private void Init() => Ask<TransactionReply.Init>(new TransactionRequest.Init(world.NewToken(), TimeoutMs, identity), reply =>
    {
        if (reply.Error == CoordinatorError.None)
        {
            (identity, wantsNewEpoch) = (world.Producers.Claim(reply.Producer, this), false);
            sequences.Clear();
        }
        else
        {
            Take(reply.Error);
        }
    });

    private void Begin()
    {
        transaction = new SimTransaction(id, world.NewRecordId(), version);
        isLast = isFinishing;
        isCommit = isLast || world.Chance(0.75);
        for (var left = world.Between(1, 5); left > 0; left--)
        {
            toWrite.Enqueue(world.Random.Next(SimProducers.PartitionCount));
        }
    }

    private void Write(SimTransaction current, int partition)
    {
        if (!version.RaisesEpoch && !added.Contains(partition))
        {
            AddPartition(partition);
            return;
        }

        var leader = LeaderOf(SimProducers.Topic, partition);
        if (leader == NodeId.None)
        {
            return;
        }

        var record = new DataRecord(identity, partition, sequences.GetValueOrDefault(partition), current);
        isSent = true;
        var token = Await(GiveUpSometimes);
        var request = new TransactionalProduce(id, new(SimProducers.Topic, partition), record, outcome => world.Network.ToClient(() => Take(token, () => OnWritten(current, record, outcome))));
        world.Network.FromClient(leader, request);
    }

    private void AddPartition(int partition) =>
        Ask<TransactionReply.AddPartitions>(new TransactionRequest.AddPartitions(world.NewToken(), identity, [SimProducers.NameOf(partition)], version), reply =>
        {
            if (reply.Error == CoordinatorError.None)
            {
                added.Add(partition);
            }
            else
            {
                Take(reply.Error);
            }
        });

    private void OnWritten(SimTransaction current, DataRecord record, WriteOutcome outcome)
    {
        if (outcome == WriteOutcome.Written)
        {
            current.Acknowledged.Add((record.Partition, record.Sequence));
            sequences[record.Partition] = record.Sequence + 1;
            toWrite.Dequeue();
        }
        else if (outcome is WriteOutcome.Fenced or WriteOutcome.Failed)
        {
            world.TransactionLaws.OnRefused(record, outcome);
            BeginAnew();
        }
    }

    /// <summary>The record may be written or not, now or later.</summary>
    private void GiveUpSometimes()
    {
        if (world.Chance(0.3))
        {
            toWrite.Clear();
            (isCommit, wantsNewEpoch) = (false, true);
        }
    }

    private void End(SimTransaction current)
    {
        if (!isSent && added.Count == 0)
        {
            OnEnded(current, isCommitted: false);
            return;
        }

        var request = new TransactionRequest.End(world.NewToken(), identity, isCommit, version);
        world.TransactionLaws.OnEndWanted(request.Token, current);
        Ask<TransactionReply.End>(request, reply =>
        {
            if (reply.Error != CoordinatorError.None)
            {
                Take(reply.Error);
                return;
            }

            current.Told = isCommit;
            world.Progress.Note(ApiFamily.Transaction, id);
            if (version.RaisesEpoch)
            {
                (identity, wantsNewEpoch) = (world.Producers.Claim(reply.Next, this), false);
                sequences.Clear();
            }

            OnEnded(current, isCommit);
        });
    }

    private void OnEnded(SimTransaction current, bool isCommitted)
    {
        IsOver |= isLast && isCommitted && current.Acknowledged.Count > 0;
        Forget();
    }

    private void Forget()
    {
        (transaction, isSent) = (null, false);
        added.Clear();
        toWrite.Clear();
    }

    private void BeginAnew()
    {
        Forget();
        identity = ProducerIdentity.None;
        wantsNewEpoch = false;
        IsOver |= IsReplaced;
    }

    private void Take(CoordinatorError error)
    {
        if (error is CoordinatorError.NotCoordinator or CoordinatorError.CoordinatorNotAvailable)
        {
            coordinator = NodeId.None;
        }
        else if (error is not (CoordinatorError.CoordinatorLoadInProgress or CoordinatorError.ConcurrentTransactions))
        {
            BeginAnew();
        }
    }

    private void Ask<T>(TransactionRequest request, Action<T> onReply)
        where T : TransactionReply
    {
        var token = Await(() => coordinator = NodeId.None);
        world.Network.FromClient(coordinator, new SimCall<TransactionReply>(id, request, reply => world.Network.ToClient(() => Take(token, () => onReply((T)reply)))));
    }

    private long Await(Action onSilence)
    {
        var token = awaited = world.NewRecordId();
        world.At(PatienceMs, () => Take(token, onSilence));
        return token;
    }

    private void Take(long token, Action take)
    {
        if (awaited == token)
        {
            awaited = 0;
            take();
        }
    }
}
