using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Services.Runtime.Standby;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Engine.Catalog;

namespace ActorBroker.Sql.Queries;

/// <summary>Carries out each query's <see cref="SqlQueryRecovery"/> after a switch, while no query runs.</summary>
internal sealed class SqlTakeover(SqlQueryEnvironment environment, Takeover takeover)
{
    private const string Policy = "cleanup.policy";

    private ServiceContext Context => environment.Context;

    private KafkaAdmin Admin => Context.Self.Admin;

    public async Task<IReadOnlyList<string>> RunAsync(CancellationToken cancellation)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reading = environment.Log.Topic.RunAsync(done.Token);
        try
        {
            return await RecoverAsync(await environment.Log.Topic.ReadAsync(cancellation), cancellation);
        }
        finally
        {
            await done.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<IReadOnlyList<string>> RecoverAsync(SqlLogState state, CancellationToken cancellation)
    {
        List<SqlMirroredQuery> queries = [];
        foreach (var query in state.Catalog.Queries.Values.OrderBy(static query => query.Id, StringComparer.Ordinal))
        {
            queries.Add(await DescribeAsync(query, state.Deployments[query.Id], cancellation));
        }

        var decided = SqlQueryRecovery.Decide(takeover, queries);
        foreach (var query in queries.Where(query => decided[query.Id].Action is not null))
        {
            if (decided[query.Id].Action == SqlRecoveryAction.Rebuild)
            {
                await DiscardStateAsync(query, cancellation);
            }

            await CommitAsync(query, state.Deployments[query.Id], decided[query.Id].Offsets, cancellation);
        }

        await PauseAsync([.. decided.Where(static one => one.Value.Pauses).Select(static one => one.Key)], cancellation);
        return [.. queries.Select(query => decided[query.Id].Note).OfType<string>()];
    }

    private async Task<SqlMirroredQuery> DescribeAsync(SqlPersistentQuery query, SqlLogEntry entry, CancellationToken cancellation)
    {
        var (sources, sink) = (query.Plan.Sources.ToList(), query.Plan.Sink);
        List<string> inputs = [.. sources.Select(static source => source.Topic).Distinct()];
        List<string> streams = [.. sources.Where(static source => !source.IsTable).Select(static source => source.Topic).Distinct()];
        var starts = await environment.Groups.ListOffsetsAsync(inputs.Union(entry.InternalTopics), OffsetSpec.Earliest, cancellation);
        string? obstacle = null;
        foreach (var topic in inputs.Where(takeover.Carries))
        {
            if (starts.Any(start => start.Key.Topic == topic && start.Value > StartOf(entry, start.Key)))
            {
                obstacle ??= $"{topic} no longer has its oldest records";
            }
            else if (streams.Contains(topic) && (await PolicyOfAsync(topic, cancellation)).Contains("compact", StringComparison.Ordinal))
            {
                obstacle ??= $"its stream {topic} is compacted";
            }
            else if (entry.StartOffsets.GetValueOrDefault(topic)?.Max() > 0 && !environment.Groups.HasOriginalTopic(entry, topic))
            {
                obstacle ??= $"the offset at which it started to read {topic} is unknown";
            }
        }

        return new(query.Id, environment.ApplicationIdOf(query.Id), inputs, sink?.Topic)
        {
            Streams = streams,
            InternalTopics = entry.InternalTopics,
            WritesStream = sink is { IsTable: false },
            IsExactlyOnce = SqlProperties.IsExactlyOnce(entry.Properties),
            LogStarts = starts,
            RebuildObstacle = obstacle,
        };
    }

    private long StartOf(SqlLogEntry entry, TopicPartition partition) => environment.Groups.HasOriginalTopic(entry, partition.Topic)
        ? entry.StartOffsets.GetValueOrDefault(partition.Topic)?.ElementAtOrDefault(partition.Partition) ?? 0
        : 0;

    private async Task<string> PolicyOfAsync(string topic, CancellationToken cancellation)
    {
        var described = (await Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], [Policy], false, cancellation))[0];
        KafkaException.ThrowIf(described.Error, $"failed to describe {topic}");
        return described.Entries.First(static entry => entry.Name == Policy).Value ?? "";
    }

    /// <summary>Empties the internal topics. They keep their offsets, so that the link can still be reversed.</summary>
    private async Task DiscardStateAsync(SqlMirroredQuery query, CancellationToken cancellation)
    {
        foreach (var topic in query.InternalTopics.Where(topic => Context.FindTopic(topic) is not null))
        {
            if ((await PolicyOfAsync(topic, cancellation)).Contains("delete", StringComparison.Ordinal))
            {
                var ends = await environment.Groups.ListOffsetsAsync([topic], OffsetSpec.Latest, cancellation);
                foreach (var result in await Admin.DeleteRecordsAsync(ends, cancellation))
                {
                    KafkaException.ThrowIf(result.Error, $"failed to empty {topic}");
                }
            }
            else
            {
                await DeleteKeysAsync(topic, static _ => 0, cancellation);
            }
        }

        // The rebuild does not write a row that only lost records have created.
        if (takeover.IsFailover && query.Sink is { } sink)
        {
            var checkpoint = takeover.FindCovered(query.Inputs);
            await DeleteKeysAsync(sink, partition => checkpoint is null ? 0 : Takeover.StartOf(checkpoint, partition), cancellation);
        }
    }

    /// <summary>Writes a tombstone for each key that has a value, unless it already had one before an offset.</summary>
    private async Task DeleteKeysAsync(string topic, Func<TopicPartition, long> from, CancellationToken cancellation)
    {
        var (access, keys) = (Context.Self.CreateOptions(), new Dictionary<(int Partition, string Key), bool>());
        await TopicScan.ReadAsync(
            access, topic,
            record =>
            {
                var key = (record.Partition.Partition, Convert.ToBase64String(record.Key.GetValueOrDefault().Span));
                if (record.Value is null)
                {
                    keys.Remove(key);
                }
                else if (record.Key is not null)
                {
                    keys.TryAdd(key, record.Offset >= from(record.Partition));
                }
            },
            cancellation);
        var producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = access.BootstrapServers, Connect = access.Connect, ClientId = SqlPeers.ClientId, PushMetrics = false,
        });
        try
        {
            foreach (var chunk in keys.Where(static one => one.Value).Select(static one => one.Key).Chunk(10_000))
            {
                await Task.WhenAll(chunk.Select(one =>
                    producer.ProduceAsync(new(topic, Convert.FromBase64String(one.Key), null, one.Partition), cancellation)));
            }
        }
        finally
        {
            await producer.CloseAsync(new CancellationToken(canceled: true));
        }
    }

    /// <summary>Replaces all of the group's offsets. Those that the link copied may be newer than the mirrored results.</summary>
    private async Task CommitAsync(
        SqlMirroredQuery query, SqlLogEntry entry, IReadOnlyList<CheckpointOffset> wanted, CancellationToken cancellation)
    {
        var copied = (await Admin.ListGroupOffsetsAsync(query.Group, cancellation: cancellation)).Where(static one => one.Offset >= 0)
            .Select(static one => one.Partition.Topic);
        var topics = query.Inputs.Union(copied).Union(wanted.Select(static one => one.Topic));
        var known = wanted.ToDictionary(static one => new TopicPartition(one.Topic, one.Partition));
        var offsets = (await environment.Groups.ListOffsetsAsync(topics, OffsetSpec.Earliest, cancellation)).ToDictionary(
            static start => start.Key,
            start => known.GetValueOrDefault(start.Key) is { } one
                ? new OffsetAndMetadata(Math.Max(start.Value, one.Offset), Metadata: one.Metadata)
                : new OffsetAndMetadata(Math.Max(start.Value, Math.Min(StartOf(entry, start.Key), takeover.EndOf(start.Key)))));
        foreach (var result in await Admin.AlterGroupOffsetsAsync(query.Group, offsets, cancellation))
        {
            KafkaException.ThrowIf(result.Error, $"failed to set the offset of query {query.Id} in {result.Item}");
        }
    }

    private async Task PauseAsync(List<string> ids, CancellationToken cancellation)
    {
        var log = environment.Log;
        while (log.State is var state && ids.Find(id => state.Catalog.Queries.GetValueOrDefault(id) is { IsPaused: false }) is { } next)
        {
            var entry = new SqlLogEntry(
                SqlLogEntry.CurrentVersion, Guid.NewGuid(), Context.Self.Principal, Context.Self.Address.ToString(), $"PAUSE {next};")
            {
                Command = new SqlCommand($"pause/{next}/execute", "Query paused by a switch.") { Paused = [next] }.ToJson(),
            };
            await log.TryAppendAsync(state, entry, cancellation);
        }
    }
}
