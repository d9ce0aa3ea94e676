using ActorBroker.Benchmarks;

// One verb for each file; each prints its own table. Run: dotnet run -c Release --project benchmarks -- VERB
return args switch
{
    ["actors", ..] => ActorsBenchmark.Run(),
    ["authorizer", ..] => AuthorizerBenchmark.Run(),
    ["clients", .. var rest] => ClientsBenchmark.Run(isShort: rest is ["latency"]),
    ["clients-peer", var client, var servers, var topic, .. var rest] => ClientsBenchmark.RunPeer(client, servers, topic, isShort: rest is ["latency"]),
    ["cluster", ..] => ClusterBenchmark.Run(),
    ["cluster-member", .. var ports] => ClusterBenchmark.RunMember(ports),
    ["singleton", ..] => SingletonBenchmark.Run(),
    ["singleton-peer", .. var ports] => SingletonBenchmark.RunPeer(ports),
    ["event-relay", var port, var webhook] => EventRelay.Run(int.Parse(port, provider: null), new(webhook)),
    ["fetch-waits", ..] => FetchWaitsBenchmark.Run(),
    ["hosted-consumer", ..] => HostedConsumerBenchmark.Run(),
    ["invariants", ..] => InvariantsBenchmark.Run(),
    ["links", .. var rest] => LinksBenchmark.Run(rest is ["tls"]),
    ["links-peer", .. var files] => LinksBenchmark.RunPeer(files),
    ["metrics", ..] => MetricsBenchmark.Run(),
    ["metadata", ..] => MetadataBenchmark.Run(),
    ["planner", ..] => PlannerBenchmark.Run(),
    ["records", ..] => RecordsBenchmark.Run(),
    ["scale", .. var rest] => ScaleBenchmark.Run(rest),
    ["codecs", .. var rest] => CodecsBenchmark.Run(rest),
    ["replication", .. var rest] => ReplicationBenchmark.Run(rest.FirstOrDefault()),
    ["storage", .. var rest] => StorageBenchmark.Run(rest.FirstOrDefault()),
    ["testing", .. var rest] => TestingBenchmark.Run(rest),
    _ => Usage(),
};

static int Usage()
{
    Console.Error.WriteLine("usage: Benchmarks actors | authorizer | clients [latency] | cluster | singleton | fetch-waits | hosted-consumer | invariants | links [tls] | metadata | metrics | planner | records | scale [PARTITIONS [BROKERS...]] | codecs [managed] [NAME] | storage [DIR] | replication [DIR] | testing [growth | seeds | log]");
    return 2;
}
