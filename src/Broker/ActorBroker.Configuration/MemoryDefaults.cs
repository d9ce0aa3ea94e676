using ActorBroker.Model.Budgets;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Lowers the defaults of the memory settings to what fits the node. Explicit settings keep their values.</summary>
internal sealed class MemoryDefaults
{
    public const long MinLimitBytes = 128 << 20;

    private readonly HashSet<string> given;
    private readonly MemoryPlan plan;
    private readonly List<string> raised = [];
    private readonly Dictionary<string, long> fitted = [];
    private long excessBytes;
    private int exemptUses;

    private MemoryDefaults(LoadedOptions loaded)
    {
        given = [.. loaded.Given.Select(static setting => setting.Name)];
        plan = MemoryPlan.Of(loaded.Options);
    }

    /// <summary>Returns the settings with which a node runs in this process.</summary>
    public static LoadedOptions Apply(LoadedOptions loaded)
    {
        var defaults = new MemoryDefaults(loaded);
        var options = defaults.FitBroker(defaults.FitServices(loaded.Options));
        return loaded with { Options = options, Fitted = defaults.fitted, Warnings = [.. loaded.Warnings, .. defaults.FindWarnings()] };
    }

    private BrokerOptions FitBroker(BrokerOptions options)
    {
        var reserve = plan.ReservedBytes;
        var (limits, links, cleaner) = (options.Limits, options.Cluster.Links, options.Storage.Cleaner);

        // A link drops messages beyond its queue, which must therefore hold more than replication has in flight.
        var linkBytes = Fit("cluster.links.queue-bytes", links.QueueBytes, Math.Max(reserve / 8, 4L * links.CreditBytes));
        var mapBytes = Fit("storage.cleaner.offset-map-bytes", cleaner.OffsetMapBytes, reserve / 8);
        return options with
        {
            Limits = limits with
            {
                QueuedRequestMaxBytes = Fit("limits.queued-request-max-bytes", limits.QueuedRequestMaxBytes, reserve / 2),
                RetainedRequestBytes = Fit("limits.retained-request-bytes", limits.RetainedRequestBytes, reserve / 8),
                ExemptMemoryUses = exemptUses,
            },
            Cluster = options.Cluster with { Links = links with { QueueBytes = linkBytes } },
            Storage = options.Storage with { Cleaner = cleaner with { OffsetMapBytes = mapBytes } },
            Tiering = options.Tiering with { CacheBytes = Fit("tiering.cache-size", options.Tiering.CacheBytes, reserve / 4) },
            Mirroring = options.Mirroring with
            {
                MaxMemoryBytes = Fit("mirroring.max-memory", options.Mirroring.MaxMemoryBytes, reserve / 4),
            },
        };
    }

    private BrokerOptions FitServices(BrokerOptions options)
    {
        var shared = plan.SharedBytes;
        var sql = options.Sql;

        // The budget limits these uses as they grow, so their defaults can stay.
        Fit("http.max-buffered-size", options.Http.MaxBufferedBytes, shared / 8, MemoryUse.Http);
        Fit("mqtt.max-retained-size", options.Mqtt.MaxRetainedBytes, shared / 4, MemoryUse.Retained);
        fitted.Clear();

        var queryBytes = Fit("sql.max-query-memory", sql.MaxQueryMemoryBytes, shared / 2, MemoryUse.Queries);
        return options with
        {
            Queues = options.Queues with
            {
                MaxTransientBytes = Fit("queues.max-transient-memory", options.Queues.MaxTransientBytes, shared / 8, MemoryUse.Transient),
            },
            Azure = options.Azure with { IndexMemoryBytes = Fit("azure.index-memory", options.Azure.IndexMemoryBytes, shared / 16) },
            Mqtt = options.Mqtt with { CacheBytes = Fit("mqtt.cache-size", options.Mqtt.CacheBytes, shared / 16) },
            Connect = options.Connect with
            {
                MemoryBudgetBytes = Fit("connect.memory-budget", options.Connect.MemoryBudgetBytes, shared / 4, MemoryUse.Connectors),
            },
            Sql = sql with
            {
                MaxQueryMemoryBytes = queryBytes,
                ReadAheadBytes = Math.Clamp(shared / 64, 4 << 20, sql.ReadAheadBytes),
                TransientBudgetBytes =
                    Fit("sql.transient-budget", sql.TransientBudgetBytes, Math.Max(shared, queryBytes), MemoryUse.Queries),
                StateBudgetBytes = Fit("sql.state-budget", sql.StateBudgetBytes, shared / 4, MemoryUse.State),
            },
        };
    }

    private long Fit(string key, long value, long fitting, MemoryUse? use = null)
    {
        if (!given.Contains(SettingKeys.ByName[key].Name))
        {
            if (fitting < value)
            {
                fitted[key] = fitting;
            }

            return Math.Min(value, fitting);
        }

        if (value > fitting)
        {
            raised.Add(key);
            excessBytes += Math.Min(value - fitting, plan.LimitBytes);
            exemptUses |= use is { } exempt ? 1 << (int)exempt : 0;
        }

        return value;
    }

    private IEnumerable<string> FindWarnings()
    {
        if (excessBytes > plan.SharedBytes / 2)
        {
            yield return $"{string.Join(", ", raised)}: this may exhaust the node's {MemoryReport.Format(plan.LimitBytes)} of memory. "
                + "Remove the setting to get a default that fits, or give the node more memory.";
        }
    }
}
