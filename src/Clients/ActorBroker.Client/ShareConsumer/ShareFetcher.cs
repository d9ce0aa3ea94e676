using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Keeps a session with each node that leads partitions which a member reads. Called by one loop.</summary>
internal sealed class ShareFetcher(ClusterClient cluster, ShareConsumerOptions options, HeldRecords held, Func<string> memberId, Action arrived)
{
    private readonly Dictionary<int, NodeSession> sessions = [];

    /// <summary>Starts the requests that are possible now, one for each node.</summary>
    /// <param name="isPolling">Whether somebody waits for records.</param>
    /// <returns>Whether metadata should be loaded again because a partition has no leader.</returns>
    public bool Start(IReadOnlyList<TopicPartition> assigned, bool isPolling, CancellationToken stopping)
    {
        var snapshot = cluster.Snapshot;
        var leaders = assigned.ToLookup(partition => snapshot.LeaderOf(partition.Topic, partition.Partition)?.NodeId ?? -1);
        foreach (var leader in leaders.Where(leader => leader.Key >= 0 && !sessions.ContainsKey(leader.Key)))
        {
            sessions.Add(leader.Key, new NodeSession(cluster, options, held, leader.Key));
        }

        // Select the sessions first. Otherwise a session that has just delivered records could start another long poll,
        // and their acknowledgements would wait behind it.
        var idle = sessions.Values.Where(static session => !session.IsBusy && session.NotBefore <= Environment.TickCount64).ToList();
        var wantsRecords = isPolling && held.IsEmpty;
        foreach (var session in idle)
        {
            ShareTarget[] wanted = [.. leaders[session.NodeId].Select(partition => new ShareTarget(partition, new TopicIdPartition(new TopicId(snapshot.Topics[partition.Topic].TopicId), partition.Partition)))];
            held.Release(record => record.Session == session && !wanted.Any(target => target.Id == record.Partition));
            if (held.HasUnsaid(session) || (wantsRecords && wanted.Length > 0))
            {
                session.IsBusy = true;
                session.Exchange = ExchangeAsync(session, wanted, wantsRecords, stopping);
            }
        }

        return leaders.Contains(-1);
    }

    /// <summary>Ends all sessions: what is left to say is said, and others may have what the member still has.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(sessions.Values.Select(async session =>
        {
            // A fetch may wait for records much longer than a close may take.
            using (cancellation.Register(session.Disconnect))
            {
                await session.Exchange.ConfigureAwait(false);
            }

            await session.CloseAsync(memberId(), cancellation).ConfigureAwait(false);
        })).ConfigureAwait(false);
        sessions.Clear();
    }

    private async Task ExchangeAsync(NodeSession session, IReadOnlyList<ShareTarget> wanted, bool wantsRecords, CancellationToken stopping)
    {
        var isOld = true;
        try
        {
            isOld = await session.ExchangeAsync(memberId(), wanted, wantsRecords, stopping).ConfigureAwait(false);
        }
        catch (KafkaException problem)
        {
            if (!problem.IsRetriable && problem.Error != ErrorCode.BrokerNotAvailable)
            {
                held.Fail(problem);
            }
        }
        catch (OperationCanceledException)
        {
            isOld = false;
        }
        catch (Exception problem)
        {
            held.Fail(new KafkaException(ErrorCode.UnknownServerError, "a share fetch failed: " + problem.Message, problem));
        }

        if (isOld)
        {
            cluster.RequestRefresh(cluster.Snapshot.Brokers.GetValueOrDefault(session.NodeId));
        }

        session.IsBusy = false;
        arrived();
    }
}
