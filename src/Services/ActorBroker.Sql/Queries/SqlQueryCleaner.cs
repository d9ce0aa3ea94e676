using System.Net;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Commands;

namespace ActorBroker.Sql.Queries;

/// <summary>
/// Removes the group members of lost workers, and the groups and internal topics of terminated queries. It acts on the
/// command topic's leader. Every step is idempotent, so two nodes may overlap.
/// </summary>
internal sealed class SqlQueryCleaner(SqlQueryEnvironment environment)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A worker that lags behind the command topic can recreate what was deleted, so the sweep repeats.</summary>
    private const int SweepMs = 60_000;

    public async Task RunAsync(CancellationToken stopping)
    {
        var (log, context) = (environment.Log, environment.Context);
        await log.Topic.WhenLoadedAsync(stopping);
        for (var swept = (Workers: "", Position: 0L, Period: -1L); ; await Task.Delay(CheckInterval, context.Time, stopping))
        {
            var state = log.State;
            var current = (string.Join(',', context.Node.LiveWorkers), state.Position, context.Time.NowMs() / SweepMs);
            if (current == swept || log.Topic.Locate()?.Leader != context.NodeId)
            {
                continue;
            }

            try
            {
                await Task.WhenAll(state.Deployments.Select(query => environment.Groups.EvictAsync(
                    environment.ApplicationIdOf(query.Key), SqlProperties.IsExactlyOnce(query.Value.Properties), IsLost, stopping)));
                swept = state.Terminated.IsEmpty || await TryDeleteAsync(state.Terminated.Keys, stopping) ? current : swept;
            }
            catch (KafkaException error)
            {
                SqlServiceTrace.OperationFailed(environment.Logger, "clean up after queries", error.Message);
                swept = error.IsRetriable ? swept : current;
            }
        }
    }

    /// <summary>Deletes what terminated queries left behind. Returns false if one is still stopping.</summary>
    public async Task<bool> TryDeleteAsync(IEnumerable<string> queryIds, CancellationToken stopping)
    {
        var admin = environment.Context.Self.Admin;
        var groups = (await admin.ListGroupsAsync(cancellation: stopping)).Select(static group => group.GroupId).ToHashSet();
        var isDone = true;
        foreach (var id in queryIds)
        {
            // A new query may have taken the id.
            if (!environment.Log.State.Terminated.TryGetValue(id, out var topics))
            {
                continue;
            }

            var group = environment.ApplicationIdOf(id);
            if (groups.Contains(group) && !await environment.Groups.TryDeleteAsync(group, stopping))
            {
                isDone = false;
            }
            else if (topics.Where(topic => environment.Context.FindTopic(topic) is not null).ToList() is [_, ..] remaining)
            {
                foreach (var result in await admin.DeleteTopicsAsync(remaining, stopping))
                {
                    KafkaException.ThrowIf(result.Error == ErrorCode.UnknownTopicOrPartition ? ErrorCode.None : result.Error, result.Item);
                }
            }
        }

        return isDone;
    }

    private bool IsLost(DnsEndPoint endpoint) => !environment.Context.Node.LiveWorkers.Contains(SqlQueryHost.NodeOf(endpoint));
}
