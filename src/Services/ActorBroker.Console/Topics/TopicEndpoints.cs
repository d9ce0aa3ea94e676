using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Cluster;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Topics;

/// <summary>Topics: all of them, one with its partitions, and what can be done with them.</summary>
internal static class TopicEndpoints
{
    public static void Map(RouteTable routes)
    {
        routes.List("/topics", "Lists topics. Sizes, rates and lag can be null until they have been collected.",
            static () => TopicJson.Default.IReadOnlyListTopicRow, ListAsync, new(
                static row => row.Name,
                new()
                {
                    ["name"] = static row => row.Name,
                    ["partitions"] = static row => row.Partitions,
                    ["size"] = static row => row.SizeBytes,
                }));
        routes.Change("POST", "/topics?validateOnly", "Creates a topic. Set validateOnly=true to validate the request without creating it.",
            static () => TopicJson.Default.NewTopicBody, static () => TopicJson.Default.CreatedTopicRow, CreateAsync);
        routes.Get("/topics/{topic}", "Describes a topic, its partitions and the groups that consume it.",
            static () => TopicJson.Default.TopicDetails, DescribeAsync);
        routes.Change("DELETE", "/topics/{topic}", "Deletes a topic and all its records.", static () => TopicJson.Default.Done, DeleteAsync);
        routes.Get("/topics/{topic}/producers?partition", "Lists the active idempotent and transactional producers of a topic.",
            static () => TopicJson.Default.IReadOnlyListProducerRow, ProducersAsync);
        routes.Change("POST", "/topics/{topic}/partitions", "Increases the partition count.", static () => TopicJson.Default.PartitionCount,
            static () => TopicJson.Default.PartitionCount, GrowAsync);
        routes.Change("POST", "/topics/{topic}/delete-records", "Deletes the records before the given offsets.",
            static () => TopicJson.Default.DeleteRecordsBody, static () => TopicJson.Default.IReadOnlyListRecordDeletion,
            DeleteRecordsAsync);
        routes.Ask("/topics/{topic}/deletion-preview",
            "Describes the records that delete-records would delete. An empty beforeOffsets stands for the whole topic.",
            static () => TopicJson.Default.DeleteRecordsBody, static () => PreviewJson.Default.ChangePreview, PreviewDeletionAsync);
    }

    /// <exception cref="ProblemException">There is none, or the user may not see it.</exception>
    public static async Task<TopicDescription> FindAsync(ConsoleRequest request)
    {
        var topic = (await request.User.Admin.DescribeTopicsAsync([request.Route("topic")], request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(topic.Error, $"topic '{topic.Name}'");
        return topic;
    }

    private static async Task<IReadOnlyList<TopicRow>> ListAsync(ConsoleRequest request)
    {
        var traffic = request.Figures().TrafficSoonAsync();
        var picture = await request.Watch().LookAsync(request.Cancellation).ConfigureAwait(false);
        return TopicTable.Of(picture, await traffic.ConfigureAwait(false), request.Services.IsInternal);
    }

    private static async Task<CreatedTopicRow> CreateAsync(ConsoleRequest request, NewTopicBody body)
    {
        var validateOnly = request.QueryFlag("validateOnly");
        var topic = new NewTopic(body.Name, body.Partitions ?? -1, body.ReplicationFactor ?? -1)
        {
            Configs = body.Configs?.ToDictionary(static one => one.Key, static one => UnitInput.Read(one.Key, one.Value)) ?? [],
        };
        var result = (await request.User.Admin.CreateTopicsAsync([topic], validateOnly, request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(result.Error, result.Message);
        if (!validateOnly)
        {
            request.Watch().Changed(body.Name);
        }

        return new CreatedTopicRow(result.Item.Name, new TopicId(result.Item.TopicId).ToString(), result.Item.Partitions, result.Item.ReplicationFactor);
    }

    private static async Task<TopicDetails> DescribeAsync(ConsoleRequest request)
    {
        var topic = await FindAsync(request).ConfigureAwait(false);
        var admin = request.User.Admin;
        var begins = admin.Survey.OffsetsAsync([topic], OffsetSpec.Earliest, cancellation: request.Cancellation);
        var ends = admin.Survey.OffsetsAsync([topic], OffsetSpec.Latest, cancellation: request.Cancellation);
        var stable = admin.Survey.OffsetsAsync([topic], OffsetSpec.Latest, readCommitted: true, request.Cancellation);
        var places = PlacesAsync(admin, topic, request.Cancellation);
        var picture = request.Watch().LookAsync(request.Cancellation);
        var segments = SegmentsAsync(request, topic);
        var owners = TopicOwnership.ReadAsync(admin, [topic.Name], request.Cancellation);
        var protection = admin.DescribeConfigsAsync(
            [ConfigResource.Topic(topic.Name)], [DeletionProtection.Setting], cancellation: request.Cancellation);
        await Task.WhenAll(begins, ends, stable, places, picture, segments, owners, protection).ConfigureAwait(false);
        var ownership = owners.Result.GetValueOrDefault(topic.Name);
        return new TopicDetails(
            topic.Name,
            new TopicId(topic.TopicId).ToString(),
            request.Services.IsInternal(topic),
            [.. topic.Partitions.Select(partition => Row(new TopicPartition(topic.Name, partition.Partition), partition, begins.Result, ends.Result, stable.Result, places.Result, segments.Result))],
            [.. (picture.Result.Groups ?? []).Where(group => group.Lag.ContainsKey(topic.Name)).Select(group =>
                new TopicReader(group.Group.Description.GroupId, group.Group.Description.Type, group.Group.Description.State, group.Lag[topic.Name]))])
        {
            Owner = ownership?.Owner == TopicOwner.None ? null : ownership?.Owner.Description,
            Protected = ownership?.IsProtected == true,
            DeletionProtection = protection.Result[0].Entries.Any(static entry => entry.Value == "true"),
        };
    }

    private static PartitionRow Row(
        TopicPartition place, PartitionDescription partition, IReadOnlyDictionary<TopicPartition, long> begins, IReadOnlyDictionary<TopicPartition, long> ends,
        IReadOnlyDictionary<TopicPartition, long> stable, IReadOnlyDictionary<(int, int), (long Size, string Path)> places, IReadOnlyDictionary<(int, int), int> segments)
    {
        var stored = places.TryGetValue((partition.Leader, partition.Partition), out var found) ? found : ((long Size, string Path)?)null;
        return new PartitionRow(
            partition.Partition, partition.Leader < 0 ? null : partition.Leader, partition.Replicas, partition.Isr, partition.LeaderEpoch, Of(begins), Of(ends), Of(stable), stored?.Size, stored?.Path,
            segments.TryGetValue((partition.Leader, partition.Partition), out var count) ? count : null);

        long? Of(IReadOnlyDictionary<TopicPartition, long> offsets) => offsets.TryGetValue(place, out var offset) ? offset : null;
    }

    /// <summary>How many segments the leaders have, by broker and partition.</summary>
    private static async Task<IReadOnlyDictionary<(int Broker, int Partition), int>> SegmentsAsync(ConsoleRequest request, TopicDescription topic)
    {
        var answers = await request.Services.Node.AskNodesAsync(new NodeQuestion { SegmentsOf = topic.Name }).ConfigureAwait(false);
        return answers.SelectMany(static answer => (answer.Segments ?? new Dictionary<int, int>()).Select(one => ((answer.Node, one.Key), one.Value))).ToDictionary(static one => one.Item1, static one => one.Value);
    }

    /// <summary>Sizes and directories by broker and partition; nothing where the user may not know them.</summary>
    private static async Task<IReadOnlyDictionary<(int Broker, int Partition), (long Size, string Path)>> PlacesAsync(KafkaAdmin admin, TopicDescription topic, CancellationToken cancellation)
    {
        var places = new Dictionary<(int, int), (long, string)>();
        try
        {
            var partitions = topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Partition)).ToList();
            foreach (var directory in await admin.DescribeLogDirsAsync(null, partitions, cancellation).ConfigureAwait(false))
            {
                foreach (var replica in directory.Replicas.Where(static replica => !replica.IsFuture))
                {
                    places[(directory.BrokerId, replica.Partition.Partition)] = (replica.SizeBytes, directory.Path);
                }
            }
        }
        catch (KafkaException refused) when (refused.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            // Disks are a matter of the cluster, topics are not.
        }

        return places;
    }

    private static async Task<ChangePreview> PreviewDeletionAsync(ConsoleRequest request, DeleteRecordsBody body)
    {
        var topic = await FindAsync(request).ConfigureAwait(false);
        var preview = new DeletionPreview(request.User.Admin, request.Cancellation);
        var before = body.BeforeOffsets.ToDictionary(one => new TopicPartition(topic.Name, one.Key), static one => one.Value);
        return new(await (before.Count == 0 ? preview.OfTopicsAsync([topic.Name]) : preview.OfRecordsAsync(before)).ConfigureAwait(false));
    }

    private static async Task<Done> DeleteAsync(ConsoleRequest request)
    {
        var result = (await request.User.Admin.DeleteTopicsAsync([request.Route("topic")], request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(result.Error, result.Message ?? $"topic '{request.Route("topic")}'");
        request.Watch().Changed(result.Item);
        return new Done(request.Route("topic"));
    }

    private static async Task<IReadOnlyList<ProducerRow>> ProducersAsync(ConsoleRequest request)
    {
        var topic = await FindAsync(request).ConfigureAwait(false);
        var only = request.QueryNumber("partition", -1, 0, int.MaxValue);
        var partitions = topic.Partitions.Where(partition => partition.Leader >= 0 && (only < 0 || partition.Partition == only)).Select(partition => new TopicPartition(topic.Name, partition.Partition)).ToList();
        var found = partitions.Count == 0 ? [] : await request.User.Admin.Transactions.DescribeProducersAsync(partitions, cancellation: request.Cancellation).ConfigureAwait(false);
        return [.. found.SelectMany(static partition => partition.Producers.Select(producer => new ProducerRow(
            partition.Partition.Partition, producer.ProducerId, producer.ProducerEpoch, producer.LastSequence, OrNull(producer.LastTimestampMs), OrNull(producer.TransactionStartOffset))))];
    }

    private static long? OrNull(long number) => number < 0 ? null : number;

    private static async Task<PartitionCount> GrowAsync(ConsoleRequest request, PartitionCount body)
    {
        var name = request.Route("topic");
        var result = (await request.User.Admin.CreatePartitionsAsync([new NewPartitions(name, body.Count)], cancellation: request.Cancellation).ConfigureAwait(false)).Single();
        ProblemException.ThrowIf(result.Error, result.Message ?? $"topic '{name}'");
        request.Watch().Changed(name);
        return body;
    }

    private static async Task<IReadOnlyList<RecordDeletion>> DeleteRecordsAsync(ConsoleRequest request, DeleteRecordsBody body)
    {
        var topic = await FindAsync(request).ConfigureAwait(false);
        if (body.BeforeOffsets.Count == 0 || body.BeforeOffsets.Any(one => one.Key < 0 || one.Key >= topic.Partitions.Count || one.Value < -1))
        {
            throw ProblemException.BadInput($"'beforeOffsets' must map partitions between 0 and {topic.Partitions.Count - 1} to offsets.", "{\"beforeOffsets\": {\"0\": 17}}; -1 deletes all records");
        }

        var results = await request.User.Admin.DeleteRecordsAsync(body.BeforeOffsets.ToDictionary(one => new TopicPartition(topic.Name, one.Key), static one => one.Value), request.Cancellation).ConfigureAwait(false);
        if (results.Any(static result => result.Error == ErrorCode.PolicyViolation)
            && (await TopicOwnership.ReadAsync(request.User.Admin, [topic.Name], request.Cancellation).ConfigureAwait(false))
                .GetValueOrDefault(topic.Name) is { IsProtected: true } ownership)
        {
            ProblemException.ThrowIf(ErrorCode.PolicyViolation, ownership.Owner.Explain(topic.Name, TopicCall.DeleteRecords));
        }

        return [.. results.Select(static result => new RecordDeletion(result.Item.Partition.Partition, result.Item.LowWatermark, result.Succeeded ? null : $"{result.Error.KafkaName()}: {result.Error.Message()}"))];
    }
}
