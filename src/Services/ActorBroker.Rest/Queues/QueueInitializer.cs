using System.Diagnostics.CodeAnalysis;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Queues;

/// <summary>Creates a share group's state for partitions that it has never read.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class QueueInitializer(RestNode node)
{
    private readonly SemaphoreSlim gate = new(1);

    public static async Task<TopicPartition[]> FindMissingAsync(ServiceRequest request, string group, TopicDescription topic)
    {
        try
        {
            var offsets = await request.Caller.Admin.ListShareGroupOffsetsAsync(group, request.Cancellation).ConfigureAwait(false);
            return [.. topic.AllPartitions().Except(offsets.Select(static offset => offset.Partition))];
        }
        catch (KafkaException error) when (error.Error == ErrorCode.GroupIdNotFound)
        {
            return [.. topic.AllPartitions()];
        }
    }

    /// <summary>Starts at the oldest record, as a queue does, unless the group has a reset policy or Kafka members.</summary>
    public async Task InitializeAsync(ServiceRequest request, string group, TopicDescription topic)
    {
        await gate.WaitAsync(request.Cancellation).ConfigureAwait(false);
        try
        {
            var missing = await FindMissingAsync(request, group, topic).ConfigureAwait(false);
            if (missing.Length > 0 && (await HasResetPolicyAsync(group, request.Cancellation).ConfigureAwait(false)
                || !await TryStartAtOldestAsync(request, group, missing).ConfigureAwait(false)))
            {
                await JoinOnceAsync(request, group, topic).ConfigureAwait(false);
            }
        }
        finally
        {
            gate.Release();
        }
    }

    private static async Task<bool> TryStartAtOldestAsync(ServiceRequest request, string group, TopicPartition[] partitions)
    {
        var offsets = await request.OffsetsAsync(partitions, OffsetSpec.Earliest).ConfigureAwait(false);
        try
        {
            foreach (var result in await request.Caller.Admin.ShareGroups.AlterOffsetsAsync(group, offsets).ConfigureAwait(false))
            {
                result.ThrowIfFailed();
            }

            return true;
        }
        catch (KafkaException error) when (error.Error == ErrorCode.NonEmptyGroup)
        {
            return false;
        }
        catch (KafkaException error) when (error.Error == ErrorCode.GroupIdNotFound)
        {
            throw RestErrors.Create(409, $"Group {group} exists, but is not a share group. Use another name for the queue.");
        }
    }

    /// <summary>Reads as the node, because a consumer needs no permission to describe its group's settings.</summary>
    private async Task<bool> HasResetPolicyAsync(string group, CancellationToken cancellation)
    {
        var found = await node.Context.Self.Admin
            .DescribeConfigsAsync([new(ConfigResourceType.Group, group)], ["share.auto.offset.reset"], cancellation: cancellation)
            .ConfigureAwait(false);
        return found[0].Entries.Any(static entry => entry.Source == ConfigSource.GroupConfig);
    }

    /// <summary>The coordinator creates the state when a member subscribes. The member acquires nothing, because it never polls.</summary>
    private async Task JoinOnceAsync(ServiceRequest request, string group, TopicDescription topic)
    {
        using var timeout = node.Time.Timeout(node.Options.RequestTimeoutMs, request.Cancellation);
        var member = new KafkaShareConsumer(new ShareConsumerOptions
        {
            BootstrapServers = request.Caller.BootstrapServers,
            Connect = request.Caller.Connect,
            ClientId = RestNode.ClientId,
            GroupId = group,
        });
        await using (member.ConfigureAwait(false))
        {
            await member.SubscribeAsync(topic.Name).ConfigureAwait(false);
            while ((await FindMissingAsync(request, group, topic).ConfigureAwait(false)).Length > 0)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), node.Time, timeout.Token).ConfigureAwait(false);
            }
        }
    }
}
