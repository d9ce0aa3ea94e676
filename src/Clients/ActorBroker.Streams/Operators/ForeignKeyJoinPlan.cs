using ActorBroker.Client;
using static ActorBroker.Streams.ForeignKeyInstruction;

namespace ActorBroker.Streams;

/// <summary>
/// The processors of a foreign-key join. A left row subscribes at the task of its foreign key, which responds with the
/// right row then and on every change. The left task joins the responses that match its current value.
/// </summary>
internal sealed record ForeignKeyJoinPlan<TKey, TValue, TForeignKey, TRow, TResult>(
    Func<TKey, TValue, Maybe<TForeignKey>> SelectKey,
    JoinRule<TValue, TRow, TResult> Rule,
    TopologyTopic SubscriptionTopic,
    TopologyTopic ResponseTopic,
    string StoreName)
{
    public required Serde<TKey> Keys { get; init; }

    public required Serde<TValue> Values { get; init; }

    public required Serde<TForeignKey> ForeignKeys { get; init; }

    public required Serde<TRow> Rows { get; init; }

    public StreamProcessor CreateSubscriber() => new Subscriber(this);

    public StreamProcessor CreateRegistrar() => new Registrar(StoreName);

    public StreamProcessor CreateResponder(TablePlan<TForeignKey, TRow> right) => new Responder(this, right);

    public StreamProcessor CreateNotifier() => new Notifier(this);

    public StreamProcessor CreateResolver(TablePlan<TKey, TValue> left) => new Resolver(this, left);

    public int PartitionOf(Partitioner partitioner, byte[] foreignKey, int count) =>
        partitioner.PartitionOf(foreignKey.AsSpan(..^ForeignKeys.WindowSuffixLength), count);

    private ForeignKeyJoinPlan<TKey, TValue, TForeignKey, TRow, TResult> Bind(ProcessorContext context)
    {
        var topic = SubscriptionTopic.Resolve(context.ApplicationId);
        return this with
        {
            Keys = Keys.ForState().ForTopic($"{topic}-pk", isKey: true),
            Values = Values.ForHash().ForTopic($"{topic}-vh", isKey: false),
            ForeignKeys = ForeignKeys.ForState().ForTopic($"{topic}-fk", isKey: true),
            Rows = Rows.ForState().ForTopic(ResponseTopic.Resolve(context.ApplicationId), isKey: false),
        };
    }

    private byte[]? ForeignKeyOf(TKey key, Maybe<TValue> row) => row.HasValue ? ForeignKeys.BytesOrNull(SelectKey(key, row.Value)) : null;

    private UInt128? HashOf(Maybe<TValue> row) => row.HasValue ? Murmur3.Hash(Values.Serialize(row.Value)) : null;

    /// <summary>Turns the left table's changes into subscriptions.</summary>
    private sealed class Subscriber(ForeignKeyJoinPlan<TKey, TValue, TForeignKey, TRow, TResult> plan)
        : StreamProcessor<TKey, TableChange<TValue>, byte[], ForeignKeySubscription>
    {
        public override void Initialize() => plan = plan.Bind(Context);

        public override void Process(in StreamRecord<TKey, TableChange<TValue>> record)
        {
            var (change, isLeftJoin) = (record.Value, plan.Rule.KeepsLeft);
            if (change.IsSuperseded)
            {
                Context.Host.RecordDropped(Context.Name, DropReason.Superseded);
                return;
            }

            var (oldKey, newKey) = (plan.ForeignKeyOf(record.Key, change.Old), plan.ForeignKeyOf(record.Key, change.New));
            var hasMoved = oldKey is not null && (newKey is null || !oldKey.AsSpan().SequenceEqual(newKey));
            if (hasMoved)
            {
                Send(record, oldKey, newKey is null && !isLeftJoin ? UnsubscribeAndRespond : Unsubscribe);
            }

            if (isLeftJoin ? change.New.HasValue || change.Old.HasValue : newKey is not null)
            {
                Send(record, newKey, isLeftJoin || hasMoved ? SubscribeAndRespond : SubscribeAndRespondIfPresent);
            }
            else if (change.New.HasValue)
            {
                Context.Host.RecordDropped(Context.Name, DropReason.NullForeignKey);
            }
        }

        private void Send(in StreamRecord<TKey, TableChange<TValue>> record, byte[]? foreignKey, ForeignKeyInstruction instruction)
        {
            var (hash, key) = (plan.HashOf(record.Value.New), plan.Keys.Serialize(record.Key));
            Forward(record.WithKey(foreignKey).WithValue(new ForeignKeySubscription(instruction, hash, key, Context.Partition)));
        }
    }

    /// <summary>Stores and deletes subscriptions.</summary>
    private sealed class Registrar(string storeName) : StreamProcessor<byte[], ForeignKeySubscription, byte[], ForeignKeySubscription>
    {
        private IKeyValueStore<byte[], ForeignKeySubscription> store = null!;

        public override void Initialize() => store = Context.GetKeyValueStore<byte[], ForeignKeySubscription>(storeName);

        public override void Process(in StreamRecord<byte[], ForeignKeySubscription> record)
        {
            if (record.HasKey)
            {
                var isRemoval = record.Value.Instruction is Unsubscribe or UnsubscribeAndRespond;
                store.Put(ForeignKeyMessages.StoreKey(record.Key, record.Value.PrimaryKey), isRemoval ? null : record.Value);
            }

            Forward(record);
        }
    }

    /// <summary>Responds to a subscription with the current right row.</summary>
    private sealed class Responder(ForeignKeyJoinPlan<TKey, TValue, TForeignKey, TRow, TResult> plan, TablePlan<TForeignKey, TRow> right)
        : StreamProcessor<byte[], ForeignKeySubscription, byte[], ForeignKeyResponse>
    {
        private RowLookup<TForeignKey, TRow> lookup = null!;

        public override void Initialize() => (plan, lookup) = (plan.Bind(Context), right.OpenLookup(Context));

        public override void Process(in StreamRecord<byte[], ForeignKeySubscription> record)
        {
            var (instruction, hash, primaryKey, partition) = record.Value;
            var row = record.HasKey && instruction != Unsubscribe ? lookup(plan.ForeignKeys.Deserialize(record.Key)) : default;
            if (row.Exists || instruction is UnsubscribeAndRespond or SubscribeAndRespond)
            {
                var bytes = instruction == UnsubscribeAndRespond ? null : plan.Rows.BytesOrNull(row.Value);
                var response = new ForeignKeyResponse(hash, bytes, partition);
                Forward(new(primaryKey, response, Math.Max(record.TimestampMs, row.TimestampMs), record.Headers));
            }
        }
    }

    /// <summary>Sends a right row's change to its subscribers.</summary>
    private sealed class Notifier(ForeignKeyJoinPlan<TKey, TValue, TForeignKey, TRow, TResult> plan)
        : StreamProcessor<TForeignKey, TableChange<TRow>, byte[], ForeignKeyResponse>
    {
        private IKeyValueStore<byte[], ForeignKeySubscription> store = null!;

        public override void Initialize() =>
            (plan, store) = (plan.Bind(Context), Context.GetKeyValueStore<byte[], ForeignKeySubscription>(plan.StoreName));

        public override void Process(in StreamRecord<TForeignKey, TableChange<TRow>> record)
        {
            if (record.Value.IsSuperseded)
            {
                Context.Host.RecordDropped(Context.Name, DropReason.Superseded);
                return;
            }

            var row = plan.Rows.BytesOrNull(record.Value.New);
            foreach (var (_, subscription, _) in store.Prefix(ForeignKeyMessages.StoreKey(plan.ForeignKeys.Serialize(record.Key), [])))
            {
                var response = new ForeignKeyResponse(subscription.Hash, row, subscription.Partition);
                Forward(record.WithKey(subscription.PrimaryKey).WithValue(response));
            }
        }
    }

    /// <summary>Joins a response with the left row, unless that row has changed since it subscribed.</summary>
    private sealed class Resolver(ForeignKeyJoinPlan<TKey, TValue, TForeignKey, TRow, TResult> plan, TablePlan<TKey, TValue> left)
        : StreamProcessor<TKey, ForeignKeyResponse, TKey, TResult>
    {
        private RowLookup<TKey, TValue> lookup = null!;

        public override void Initialize() => (plan, lookup) = (plan.Bind(Context), left.OpenLookup(Context));

        public override void Process(in StreamRecord<TKey, ForeignKeyResponse> record)
        {
            var current = lookup(record.Key).Value;
            var hash = plan.HashOf(current);
            if (hash == record.Value.Hash)
            {
                Forward(record.WithMaybe(plan.Rule.Combine(current, plan.Rows.ValueOrNull(record.Value.Row))));
            }
            else if (record.Value.Row is null && !plan.Rule.KeepsLeft)
            {
                RecoverDeletion(record, current, hash);
            }
        }

        /// <summary>
        /// Handles an outdated response that would have deleted the result. The newer left row gets no response if it
        /// has no right row either, so ignoring this response would leave the old result in place permanently.
        /// </summary>
        private void RecoverDeletion(in StreamRecord<TKey, ForeignKeyResponse> record, Maybe<TValue> current, UInt128? hash)
        {
            if (plan.ForeignKeyOf(record.Key, current) is not { } foreignKey)
            {
                Forward(record.WithMaybe(default(Maybe<TResult>)));
                return;
            }

            var topic = plan.SubscriptionTopic.Resolve(Context.ApplicationId);
            var partition = plan.PartitionOf(Context.Host.Partitioner, foreignKey, Context.Host.GetPartitionCount(topic));
            var request = new ForeignKeySubscription(SubscribeAndRespond, hash, plan.Keys.Serialize(record.Key), Context.Partition);
            var value = ForeignKeyMessages.Subscriptions.Serialize(request);
            Context.Host.Send(Context.Name, new ProducerRecord(topic, foreignKey, value, partition, record.TimestampMs, record.Headers));
        }
    }
}
