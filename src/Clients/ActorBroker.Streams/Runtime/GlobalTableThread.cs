using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>Loads one global table from all partitions of its topic, and then keeps it up to date.</summary>
internal sealed class GlobalTableThread(StreamsInstance instance, LocalTask local)
{
    private const int BatchRecords = 2000;
    private const int MaxSleepMs = 1000;
    private const long LogIntervalMs = 10_000;

    private readonly string topic = instance.Topics.SourcesOf(local.Subtopology).Single();
    private readonly ThreadSignal signal = new();
    private readonly TaskCompletionSource loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long nextLogMs = Environment.TickCount64 + LogIntervalMs;
    private Guid topicId;

    /// <summary>Gets a task that completes when the table has all records that existed at the start.</summary>
    public Task Loaded => loaded.Task;

    public void Run()
    {
        using var registration = instance.Stopping.Register(signal.Set);
        local.Status = new StreamTaskStatus(local.Id, StreamTaskPhase.Restoring, 0, null);
        while (!instance.Stopping.IsCancellationRequested)
        {
            var consumer = instance.Settings.CreateConsumer(AutoOffsetReset.Earliest, instance.Settings.Common.ReadCommitted, signal.Set);
            try
            {
                Follow(consumer);
            }
            catch (CorruptStateException error) when (!Loaded.IsCompleted)
            {
                local.Rebuild(error.Message);
            }
            catch (Exception error) when (
                (error is StreamOutputException ? error.InnerException : error) is KafkaException { IsRetriable: true } cause)
            {
                instance.BackOffAsync($"update the global table of topic {topic}", cause, instance.Stopping).Block();
            }
            catch (SerdeUnavailableException error)
            {
                instance.BackOffAsync($"update the global table of topic {topic}", error, instance.Stopping).Block();
            }
            finally
            {
                consumer.DisposeAsync().Block();
            }

            local.State?.Deactivate();
        }
    }

    private string NameOf(int partition) => $"{local.Subtopology.Stores[0].Name}/{partition}";

    /// <summary>Returns when the instance stops or the topic gains partitions.</summary>
    private void Follow(KafkaConsumer consumer)
    {
        var count = instance.Topics.Cluster.LoadTopicAsync(topic, instance.Stopping).Block().Partitions.Count;
        var partitions = Enumerable.Range(0, count).ToDictionary(NameOf, number => new TopicPartition(topic, number));
        var ranges = instance.Topics.FindRangesAsync(partitions, instance.Stopping).Block();
        topicId = Loaded.IsCompleted ? topicId : ranges.Values.First().TopicId;

        // Once tasks read the store, it cannot be replaced.
        var offsets = Loaded.IsCompleted
            ? ranges.ToDictionary(static range => range.Key, range => local.Open().OffsetOf(range.Key) ?? range.Value.Start)
            : local.Align(ranges);
        var positions = StoreCheckpoints.Decode(local.Open(), offsets);
        if (!Loaded.IsCompleted)
        {
            instance.Topics.ValidateAsync(partitions, positions, instance.Stopping).Block();
        }

        using var deadLetters = new ProducerOutput(instance);
        var starts = partitions.Select(named => KeyValuePair.Create(named.Value, OffsetAndMetadata.Of(positions[named.Key]))).ToList();
        using var task = new StreamTask(instance.CreateEnvironment(deadLetters), local.Subtopology, 0, local.Open(), starts);
        task.Initialize();
        consumer.AddPartitions(starts);
        while (!instance.Stopping.IsCancellationRequested && instance.Topics.PartitionCountOf(topic) <= count)
        {
            RequireSameTopic();
            var records = task.Inputs.Sum(input => Apply(consumer, task, input));
            if (!task.NeedsCommit)
            {
                signal.Wait(MaxSleepMs);
                continue;
            }

            task.PrepareCommit([]);
            deadLetters.Flush();
            positions = task.Inputs.ToDictionary(input => NameOf(input.Partition.Partition), static input => input.Next);
            task.CompleteCommit(StoreCheckpoints.Encode(positions));
            if (!Loaded.IsCompleted)
            {
                var lag = ranges.Sum(range => Math.Max(0, range.Value.End - positions[range.Key].Offset));
                Report(local.Status!.RestoredRecords + records, lag);
            }
        }
    }

    /// <summary>The store would otherwise retain the deleted topic's rows, which an instance that starts later does not have.</summary>
    private void RequireSameTopic()
    {
        if (instance.Topics.Cluster.Snapshot.Topics.GetValueOrDefault(topic) is { Partitions.Count: > 0 } known && known.TopicId != topicId)
        {
            throw new CorruptStateException($"Topic {topic} of a global table was recreated. Restart the instance to reload the table.");
        }
    }

    /// <summary>Empties one input at a time, because the partitions share a decoder.</summary>
    private static int Apply(KafkaConsumer consumer, StreamTask task, TaskInput input)
    {
        input.Follow(consumer.Drain(input.Partition, input.Records, BatchRecords).Position);
        var count = 0;
        while (task.ProcessNext())
        {
            count++;
        }

        return count;
    }

    private void Report(long records, long lag)
    {
        local.Status = new StreamTaskStatus(local.Id, lag == 0 ? StreamTaskPhase.Running : StreamTaskPhase.Restoring, records, lag);
        if (lag == 0)
        {
            StreamsTrace.TaskRunning(instance.Log, local.Id, records);
            loaded.SetResult();
        }
        else if (Environment.TickCount64 >= nextLogMs)
        {
            StreamsTrace.Restoring(instance.Log, local.Id, records, lag);
            nextLogMs = Environment.TickCount64 + LogIntervalMs;
        }
    }
}
