using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Adds the nodes, stores and topics of each kind of join, in the order that gives them Kafka Streams' names.</summary>
internal sealed class JoinBuilder<TKey, TLeft, TRight, TResult>(JoinRule<TLeft, TRight, TResult> rule, string? name)
{
    public static JoinBuilder<TKey, TLeft, TRight, TResult> Inner(
        Delegate joiner, Func<Maybe<TLeft>, Maybe<TRight>, TResult?> adapter, string? name) =>
        new(new(JoinArguments.Checked(joiner, adapter), KeepsLeft: false, KeepsRight: false), name);

    public static JoinBuilder<TKey, TLeft, TRight, TResult> Left(
        Delegate joiner, Func<Maybe<TLeft>, Maybe<TRight>, TResult?> adapter, string? name) =>
        new(new(JoinArguments.Checked(joiner, adapter), KeepsLeft: true, KeepsRight: false), name);

    public static JoinBuilder<TKey, TLeft, TRight, TResult> Outer(
        Delegate joiner, Func<Maybe<TLeft>, Maybe<TRight>, TResult?> adapter, string? name) =>
        new(new(JoinArguments.Checked(joiner, adapter), KeepsLeft: true, KeepsRight: true), name);

    public KStream<TKey, TResult> Streams(KStream<TKey, TLeft> left, KStream<TKey, TRight> right, JoinWindows windows)
    {
        ArgumentNullException.ThrowIfNull(right);
        ArgumentNullException.ThrowIfNull(windows);
        var graph = left.Graph;
        graph.CheckSame(right.Graph);
        left = left.PartitionedByKey(name is null ? left.Node.Name : $"{name}-left");
        right = right.PartitionedByKey(name is null ? right.Node.Name : $"{name}-right");
        graph.Copartition(left.Node, right.Node);

        var leftWindow = graph.NextName("KSTREAM-WINDOWED", name, "-this-windowed");
        var rightWindow = graph.NextName("KSTREAM-WINDOWED", name, "-other-windowed");
        var (leftName, rightName) = (SideName(graph, "this", rule.KeepsRight), SideName(graph, "other", rule.KeepsLeft));
        var (leftStore, rightStore) = (AddWindowStore(left, leftName, windows), AddWindowStore(right, rightName, windows));
        var unmatched = rule.KeepsLeft && !windows.EmitsEagerly ? AddUnmatchedStore(graph, leftName) : null;
        string[] shared = unmatched is null ? [] : [unmatched.Name];
        var plan = new StreamJoinPlan<TKey>(graph.NextName("KSTREAM-MERGE", name, "-merge"), windows, left.Keys, unmatched);
        var leftJoin = graph.Add(
            leftName,
            () => new StreamJoinProcessor<TKey, TLeft, TRight, TResult>(plan, side: 1, leftStore, rightStore.Name, rule),
            [graph.Add(leftWindow, () => new JoinWindowProcessor<TKey, TLeft>(leftStore.Name), [left.Node], leftStore.Name)],
            [rightStore.Name, .. shared]);
        var rightJoin = graph.Add(
            rightName,
            () => new StreamJoinProcessor<TKey, TRight, TLeft, TResult>(plan, side: 0, rightStore, leftStore.Name, rule.Mirror()),
            [graph.Add(rightWindow, () => new JoinWindowProcessor<TKey, TRight>(rightStore.Name), [right.Node], rightStore.Name)],
            [leftStore.Name, .. shared]);
        var merge = graph.Add(plan.Name, static () => new PassThroughProcessor<TKey, TResult>(), [leftJoin, rightJoin]);
        return AllowNullKeys(new(graph, merge, left.Keys, null, isRekeyed: false));
    }

    public KStream<TKey, TResult> StreamAndTable(KStream<TKey, TLeft> left, KTable<TKey, TRight> right, TimeSpan? grace)
    {
        ArgumentNullException.ThrowIfNull(right);
        var graph = left.Graph;
        graph.CheckSame(right.Graph);
        left = left.PartitionedByKey(name ?? left.Node.Name);
        graph.Copartition(left.Node, right.Node);
        var nodeName = graph.NextName(rule.KeepsLeft ? "KSTREAM-LEFTJOIN" : "KSTREAM-JOIN", name);
        var stores = right.Plan.RequireLookups();
        if (grace is null)
        {
            return Lookup(left, nodeName, right.Plan.OpenLookup, static (in record) => record.MaybeKey, stores);
        }

        var graceMs = Milliseconds.Of(grace.Value, name: nameof(grace));
        if (!(right.Plan.HistoryRetentionMs >= graceMs))
        {
            throw new ArgumentException(
                $"A join with a grace period needs a versioned table. Give its store a HistoryRetention of at least {graceMs} ms.",
                nameof(grace));
        }

        var buffer = graph.AddStore(DeferredRecord.DefineStore($"{nodeName}-Buffer", name is null));
        var (keys, values) = (left.Keys, left.Values);
        return AllowNullKeys(left.Then(
            nodeName,
            () => new GraceJoinProcessor<TKey, TLeft, TRight, TResult>(right.Plan, rule, buffer, graceMs, keys, values),
            stores: [buffer.Name, .. stores]));
    }

    public KStream<TKey, TResult> Global<TRightKey>(
        KStream<TKey, TLeft> left, GlobalKTable<TRightKey, TRight> right, Func<TKey, TLeft, Maybe<TRightKey>> selectKey)
    {
        ArgumentNullException.ThrowIfNull(right);
        left.Graph.CheckSame(right.Graph);
        var nodeName = left.Graph.NextName("KSTREAM-LEFTJOIN", name);
        return Lookup(left, nodeName, right.OpenLookup, (in record) => selectKey(record.Key, record.Value), []);
    }

    public KTable<TKey, TResult> Tables(KTable<TKey, TLeft> left, KTable<TKey, TRight> right, Materialized<TResult>? store)
    {
        var graph = Prepare(left, right);
        graph.Copartition(left.Node, right.Node);
        var storeName = store is null ? null : graph.StoreName("KTABLE-MERGE", store.Name);
        var mergeName = graph.NextName("KTABLE-MERGE", name);
        var isSelfJoin = left.Plan.Roots.Intersect(right.Plan.Roots).Any();
        var plan = new TablePlan<TKey, TResult> { Parents = [left.Plan, right.Plan], ComputedLookup = OpenLookup };
        var leftJoin = graph.Add(
            graph.NextName("KTABLE-JOINTHIS", name, "-join-this"),
            () => new TableJoinProcessor<TKey, TLeft, TRight, TResult>(right.Plan, plan, rule, isSelfJoin),
            [left.Node],
            right.Plan.RequireLookups());
        var rightJoin = graph.Add(
            graph.NextName("KTABLE-JOINOTHER", name, "-join-other"),
            () => new TableJoinProcessor<TKey, TRight, TLeft, TResult>(left.Plan, plan, rule.Mirror(), isSelfJoin),
            [right.Node],
            left.Plan.RequireLookups());
        var merge = graph.Add(
            mergeName,
            () => new TableMapProcessor<TKey, TResult, TResult>(plan, static _ => static (_, row) => row, omitEmptyChanges: false),
            [leftJoin, rightJoin]);

        // When one input changes both sides, only a store has the previous result.
        storeName ??= isSelfJoin ? $"{mergeName}-store" : null;
        return new KTable<TKey, TResult>(graph, merge, plan, left.Keys, store?.ValueSerde).StoredIn(storeName, store);

        RowLookup<TKey, TResult> OpenLookup(ProcessorContext context)
        {
            var (leftRows, rightRows) = (left.Plan.OpenLookup(context), right.Plan.OpenLookup(context));
            return (key, _) =>
            {
                var (x, y) = (leftRows(key), rightRows(key));
                var row = rule.Combine(x.Value, y.Value);
                return row.HasValue ? new(row, Math.Max(x.TimestampMs, y.TimestampMs)) : default;
            };
        }
    }

    public KTable<TKey, TResult> ForeignKey<TRightKey>(
        KTable<TKey, TLeft> left,
        KTable<TRightKey, TRight> right,
        Func<TKey, TLeft, Maybe<TRightKey>> selectKey,
        Materialized<TResult>? store)
    {
        const string Prefix = "KTABLE-FK-JOIN-SUBSCRIPTION";
        var graph = Prepare(left, right);
        var (bytes, requests, responses) = (StreamSerdes.Bytes, ForeignKeyMessages.Subscriptions, ForeignKeyMessages.Responses);
        ForeignKeyJoinPlan<TKey, TLeft, TRightKey, TRight, TResult> plan = null!;

        var requestTopic = graph.AddRepartitionTopic(Next($"{Prefix}-REGISTRATION", "registration") + "-topic");
        var subscriber = graph.Add(Next($"{Prefix}-REGISTRATION", "registration-processor"), () => plan.CreateSubscriber(), [left.Node]);
        graph.AddSink(
            Next("KTABLE-SINK", "registration-sink"), [subscriber], requestTopic, bytes, requests, bindPartitioner: PartitionRequests);
        var requestSource = graph.AddSource(Next("KTABLE-SOURCE", "registration-source"), [requestTopic], bytes, requests);
        var storeName = AddInternalStore(graph, Next($"{Prefix}-STATE-STORE", "store"), requests).Name;
        var registrar = graph.Add(Next($"{Prefix}-PROCESSOR", "receive"), () => plan.CreateRegistrar(), [requestSource], storeName);
        var responder = graph.Add(
            Next($"{Prefix}-PROCESSOR", "join-foreign"), () => plan.CreateResponder(right.Plan), [registrar], right.Plan.RequireLookups());
        var notifier = graph.Add(
            graph.NextName($"{Prefix}-PROCESSOR", name, "-foreign-join-subscription"),
            () => plan.CreateNotifier(),
            [right.Node],
            storeName);

        var responseTopic = graph.AddRepartitionTopic(Next($"{Prefix}-RESPONSE", "response") + "-topic");
        graph.AddSink(
            Next("KTABLE-SINK", "response-sink"),
            [responder, notifier],
            responseTopic,
            bytes,
            responses,
            static (_, to, _) => to.Partition);
        var responseSource = graph.AddSource(Next("KTABLE-SOURCE", "response-source"), [responseTopic], left.Keys, responses);
        var resolverName = Next($"{Prefix}-RESPONSE-RESOLVER-PROCESSOR", "response-resolver");
        var resolver = graph.Add(resolverName, () => plan.CreateResolver(left.Plan), [responseSource], left.Plan.RequireLookups());
        graph.Copartition(requestSource, right.Node);
        graph.Copartition(responseSource, left.Node);
        plan = new(selectKey, rule, requestTopic, responseTopic, storeName)
        {
            Keys = left.Keys,
            Values = left.Values,
            ForeignKeys = right.Keys,
            Rows = right.Values,
        };
        return new KStream<TKey, TResult>(graph, resolver, left.Keys, null, isRekeyed: false).AsTable(
            graph.NextName("KTABLE-FK-JOIN-OUTPUT", name, "-result"), graph.StoreName("KTABLE-FK-JOIN-OUTPUT", store?.Name), store);

        string Next(string prefix, string suffix) => graph.NextName(prefix, name, $"-subscription-{suffix}");

        Func<byte[]?, ForeignKeySubscription, int, int> PartitionRequests(Partitioner partitioner) =>
            (key, request, count) => key is null ? request.Partition % count : plan.PartitionOf(partitioner, key, count);
    }

    private static GraphBuilder Prepare<TRightKey>(KTable<TKey, TLeft> left, KTable<TRightKey, TRight> right)
    {
        ArgumentNullException.ThrowIfNull(right);
        left.Graph.CheckSame(right.Graph);
        foreach (var input in new TablePlan[] { left.Plan, right.Plan })
        {
            // A change that waits in a cache would be joined with a later state of the other side.
            input.RequireEagerUpdates();
            input.RequestOldValues();
        }

        return left.Graph;
    }

    private KStream<TKey, TResult> Lookup<TRightKey>(
        KStream<TKey, TLeft> left,
        string nodeName,
        Func<ProcessorContext, RowLookup<TRightKey, TRight>> open,
        RecordSelector<TKey, TLeft, Maybe<TRightKey>> selectKey,
        string[] stores) => AllowNullKeys(
        left.Then(nodeName, () => new LookupJoinProcessor<TKey, TLeft, TRightKey, TRight, TResult>(open, selectKey, rule), null, stores));

    private KStream<TKey, TResult> AllowNullKeys(KStream<TKey, TResult> joined)
    {
        if (rule.KeepsLeft)
        {
            joined.Node.KeepNullKeys();
        }

        return joined;
    }

    private string SideName(GraphBuilder graph, string side, bool isOptional) => isOptional
        ? graph.NextName($"KSTREAM-OUTER{side.ToUpperInvariant()}", name, $"-outer-{side}-join")
        : graph.NextName($"KSTREAM-JOIN{side.ToUpperInvariant()}", name, $"-{side}-join");

    private StoreDefinition<TKey, TValue> AddWindowStore<TValue>(KStream<TKey, TValue> side, string sideName, JoinWindows windows) =>
        side.Graph.AddStore(new StoreDefinition<TKey, TValue>($"{sideName}-store", StateStoreKind.Window, side.Keys, side.Values)
        {
            RetentionMs = windows.RetentionMs,
            WindowSizeMs = windows.SizeMs,
            RetainDuplicates = true,
            HasGeneratedName = name is null,
        });

    private StoreDefinition AddUnmatchedStore(GraphBuilder graph, string leftName)
    {
        var prefix = name is null ? $"KSTREAM-OUTERSHARED-{leftName[^10..]}" : $"{name}-{(rule.KeepsRight ? "outer" : "left")}-shared-join";
        return AddInternalStore(graph, $"{prefix}-store", StreamSerdes.Bytes);
    }

    private StoreDefinition AddInternalStore<TValue>(GraphBuilder graph, string storeName, Serde<TValue> values) =>
        graph.AddStore(new StoreDefinition<byte[], TValue>(storeName, StateStoreKind.KeyValue, StreamSerdes.Bytes, values)
        {
            HasGeneratedName = name is null,
        });
}
