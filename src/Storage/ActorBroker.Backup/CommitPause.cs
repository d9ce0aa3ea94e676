using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Backup;

/// <summary>
/// Runs a short read at a time when no transaction commits, so that it sees each transaction in all of its partitions and groups or
/// in none. The brokers hold commits if the principal may request that. Otherwise the read is repeated until none intervenes.
/// </summary>
internal sealed class CommitPause(BatchClient client)
{
    private const int MaxHolds = 3;
    private const int MaxUnheldAttempts = 10;

    /// <summary>Returns the result, and whether no transaction committed during the read; null if that is unknown.</summary>
    public async Task<(T Result, bool? IsConsistent)> RunAsync<T>(Func<Task<T>> read, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var arguments = new BackupArguments([], HoldId: Guid.NewGuid());
            var brokers = await client.Cluster.AtAllAsync(static (all, _) => Task.FromResult(all), cancellation);
            if (!brokers.TrueForAll(static broker => RestoreClient.Supports(broker.Connection)))
            {
                return await RunUnheldAsync(read, cancellation);
            }

            T result;
            bool? isHeld;
            try
            {
                isHeld = await SendToAllAsync(brokers, BackupAction.HoldCommits, arguments, cancellation);
                if (isHeld is null)
                {
                    return await RunUnheldAsync(read, cancellation);
                }

                // A commit that its coordinator began before a failover can reappear on a broker that has already replied.
                await WaitForCommitMarkersAsync(cancellation);
                result = await read();
            }
            catch
            {
                await SendToAllAsync(brokers, BackupAction.ReleaseCommits, arguments, CancellationToken.None);
                throw;
            }

            // A broker that joined in the meantime may have coordinated a commit.
            isHeld &= await SendToAllAsync(brokers, BackupAction.ReleaseCommits, arguments, cancellation);
            isHeld &= (await client.Admin.DescribeClusterAsync(cancellation)).Brokers
                .All(now => brokers.Exists(before => before.Node.NodeId == now.NodeId));
            if (isHeld == true || attempt == MaxHolds)
            {
                return (result, isHeld == true);
            }
        }
    }

    /// <summary>Returns whether every broker holds commits, or held them until now; null if the principal may not request that.</summary>
    private static async Task<bool?> SendToAllAsync(
        List<(BrokerAddress Node, BrokerConnection Connection)> brokers, BackupAction action, BackupArguments arguments,
        CancellationToken cancellation)
    {
        try
        {
            var replies = await Task.WhenAll(
                brokers.Select(broker => RestoreClient.SendAsync(broker.Connection, action, arguments, cancellation)));
            return Array.TrueForAll(replies, static reply => reply.IsHeld);
        }
        catch (KafkaException error)
        {
            return error.Error == ErrorCode.ClusterAuthorizationFailed ? null : false;
        }
    }

    private async Task<(T, bool?)> RunUnheldAsync<T>(Func<Task<T>> read, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var before = await DescribeTransactionsAsync(cancellation);
            await WaitForCommitMarkersAsync(cancellation);
            var result = await read();
            var isQuiet = before.SetEquals(await DescribeTransactionsAsync(cancellation));
            if (isQuiet || attempt == MaxUnheldAttempts)
            {
                // Brokers hide the transactional ids that the principal may not describe.
                return (result, isQuiet && before.Count == 0 ? null : isQuiet);
            }
        }
    }

    private async Task<HashSet<(string, string, long, int, long)>> DescribeTransactionsAsync(CancellationToken cancellation)
    {
        var states = new HashSet<(string, string, long, int, long)>();
        foreach (var chunk in (await client.Admin.Transactions.ListAsync(null, cancellation)).Chunk(32))
        {
            var described = await Task.WhenAll(
                chunk.Select(one => client.Admin.Transactions.DescribeAsync(one.TransactionalId, cancellation)));
            states.UnionWith(
                described.Select(static one => (one.TransactionalId, one.State, one.ProducerId, one.ProducerEpoch, one.StartTimeMs)));
        }

        return states;
    }

    /// <summary>A coordinator acknowledges a commit before the markers reach the partitions, and a restore needs the markers.</summary>
    private async Task WaitForCommitMarkersAsync(CancellationToken cancellation)
    {
        HashSet<string>? committing = null;
        await client.Cluster.RetryAsync(
            async token =>
            {
                var listed = await client.Admin.Transactions.ListAsync(new TransactionFilter { States = ["PrepareCommit"] }, token);
                committing = [.. listed.Select(static one => one.TransactionalId).Where(id => committing?.Contains(id) != false)];
                return committing.Count == 0 ? true : throw new KafkaException(
                    ErrorCode.RequestTimedOut, $"Transaction {committing.First()} is still committing. Check for offline partitions.");
            },
            cancellation);
    }
}
