using System.Collections.Concurrent;
using ActorBroker.Metadata;

namespace ActorBroker.Server.Quotas;

/// <summary>What users hold on a node. It outlasts a rejoin of the cluster, as the services do. This class is thread-safe.</summary>
internal sealed class UserUsage
{
    private readonly Dictionary<string, long> connections = [];
    private readonly ConcurrentDictionary<string, Func<IEnumerable<(string Principal, long Used)>>> sources = [];

    /// <inheritdoc cref="Model.Services.IUserGateway.Connect"/>
    public string? Connect(string user, long? limit)
    {
        lock (connections)
        {
            var count = connections.GetValueOrDefault(user);
            if (count >= limit)
            {
                return $"User {user} has reached its max_connections of {limit} on this node. Close connections, or raise the quota.";
            }

            connections[user] = count + 1;
            return null;
        }
    }

    public void Disconnect(string user)
    {
        lock (connections)
        {
            connections[user]--;
            if (connections[user] == 0)
            {
                connections.Remove(user);
            }
        }
    }

    /// <inheritdoc cref="Model.Services.IUserGateway.ReportUsage"/>
    public void Report(string quota, Func<IEnumerable<(string Principal, long Used)>> read) => sources[quota] = read;

    /// <summary>Returns the connections, or what a service reports for another key. A user can have several entries.</summary>
    public IEnumerable<(string User, long Used)> Of(QuotaKey key)
    {
        if (key != QuotaKey.MaxConnections)
        {
            return sources.GetValueOrDefault(key.Name)?.Invoke().Select(static one => (UserLimits.UserOf(one.Principal), one.Used)) ?? [];
        }

        lock (connections)
        {
            return [.. connections.Select(static one => (one.Key, one.Value))];
        }
    }
}
