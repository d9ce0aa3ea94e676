using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Periodically refreshes the metadata, and deletes committed repartition records and expired local state.</summary>
internal static class InstanceMaintenance
{
    /// <summary>Runs until the instance stops, which cancels it.</summary>
    public static async Task RunAsync(StreamsInstance instance)
    {
        using var timer = new PeriodicTimer(instance.Options.MaintenanceInterval);
        while (await timer.WaitForNextTickAsync(instance.Stopping).ConfigureAwait(false))
        {
            try
            {
                instance.Topics.Cluster.RequestRefresh();
                instance.Tasks.DeleteExpired();
                await PurgeAsync(instance).ConfigureAwait(false);
            }
            catch (Exception error) when (error is KafkaException or IOException or UnauthorizedAccessException)
            {
                StreamsTrace.OperationFailed(instance.Log, "delete data that is no longer needed", error.Message);
            }
        }
    }

    private static async Task PurgeAsync(StreamsInstance instance)
    {
        var offsets = instance.PurgeableOffsets.ToArray().ToDictionary();
        if (offsets.Count == 0)
        {
            return;
        }

        foreach (var result in await instance.Topics.Admin.DeleteRecordsAsync(offsets, instance.Stopping).ConfigureAwait(false))
        {
            var partition = result.Item.Partition;
            instance.PurgeableOffsets.TryRemove(KeyValuePair.Create(partition, offsets[partition]));
            KafkaException.ThrowIf(result.Error, $"the committed records of {partition}");
        }
    }
}
