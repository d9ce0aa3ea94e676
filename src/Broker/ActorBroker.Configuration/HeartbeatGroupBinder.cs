using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The settings that all types of groups have whose coordinator assigns.</summary>
internal static class HeartbeatGroupBinder
{
    /// <param name="section">Where they are, such as <c>groups.consumer</c>.</param>
    /// <returns>Options whose other properties have their defaults.</returns>
    public static T Bind<T>(SettingsReader read, string section)
        where T : HeartbeatGroupOptions, new()
    {
        var options = new T
        {
            SessionTimeoutMs = read.Int($"{section}.session-timeout"),
            MinSessionTimeoutMs = read.Int($"{section}.min-session-timeout"),
            MaxSessionTimeoutMs = read.Int($"{section}.max-session-timeout"),
            HeartbeatIntervalMs = read.Int($"{section}.heartbeat-interval"),
            MinHeartbeatIntervalMs = read.Int($"{section}.min-heartbeat-interval"),
            MaxHeartbeatIntervalMs = read.Int($"{section}.max-heartbeat-interval"),
            RebalanceHeartbeatIntervalMs = read.Int($"{section}.rebalance-heartbeat-interval"),
            AssignmentIntervalMs = read.Int($"{section}.assignment-interval"),
            MinAssignmentIntervalMs = read.Int($"{section}.min-assignment-interval"),
            MaxAssignmentIntervalMs = read.Int($"{section}.max-assignment-interval"),
        };
        CheckLimits(read, $"{section}.session-timeout", options.SessionTimeoutMs, options.MinSessionTimeoutMs, options.MaxSessionTimeoutMs);
        CheckLimits(read, $"{section}.heartbeat-interval", options.HeartbeatIntervalMs, options.MinHeartbeatIntervalMs, options.MaxHeartbeatIntervalMs);
        CheckLimits(read, $"{section}.assignment-interval", options.AssignmentIntervalMs, options.MinAssignmentIntervalMs, options.MaxAssignmentIntervalMs);
        if (options.HeartbeatIntervalMs >= options.SessionTimeoutMs)
        {
            read.Add($"{section}.heartbeat-interval", "must be shorter than session-timeout.");
        }

        return options;
    }

    private static void CheckLimits(SettingsReader read, string key, int value, int min, int max)
    {
        if (value < min || value > max)
        {
            read.Add(key, $"{value} ms is outside the range allowed for groups, {min} to {max} ms.");
        }
    }
}
