using System.Globalization;

namespace ActorBroker.DataFiles;

/// <summary>Finds out whether a topic would delete a file's records soon, because retention counts from their timestamps.</summary>
internal static class RetentionCheck
{
    public const string RetentionName = "retention.ms";
    public const string PolicyName = "cleanup.policy";
    public const string TimestampTypeName = "message.timestamp.type";

    /// <summary>The topic settings that the check reads.</summary>
    public static readonly string[] SettingNames = [RetentionName, PolicyName, TimestampTypeName];

    /// <summary>Returns a sentence if the oldest record is already beyond the retention time, and otherwise null.</summary>
    /// <param name="settingOf">Returns a topic setting, or null if it is unknown.</param>
    public static string? FindLoss(long oldestMs, Func<string, string?> settingOf, DateTimeOffset now) =>
        long.TryParse(settingOf(RetentionName), CultureInfo.InvariantCulture, out var retentionMs)
        && retentionMs >= 0 && now.ToUnixTimeMilliseconds() - oldestMs > retentionMs
        && settingOf(PolicyName)?.Contains("delete", StringComparison.Ordinal) != false && !ReplacesTimestamps(settingOf)
            ? $"{DescribeOldest(oldestMs)}, which is beyond the topic's retention.ms of {retentionMs}. "
                + "Such records can be deleted within minutes."
            : null;

    /// <summary>Returns a sentence if the check is impossible or the timestamps are not stored, and otherwise null.</summary>
    public static string? FindWarning(long oldestMs, Func<string, string?> settingOf) =>
        settingOf(RetentionName) is null ? DescribeRisk(oldestMs)
        : ReplacesTimestamps(settingOf) ? "The topic has message.timestamp.type=LogAppendTime, so the broker replaces the timestamps."
        : null;

    /// <summary>Returns the warning for a topic whose settings are unknown.</summary>
    public static string DescribeRisk(long oldestMs) =>
        $"{DescribeOldest(oldestMs)}. Check the topic's retention.ms: records beyond it can be deleted within minutes.";

    private static bool ReplacesTimestamps(Func<string, string?> settingOf) => settingOf(TimestampTypeName) == "LogAppendTime";

    private static string DescribeOldest(long oldestMs)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(oldestMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
        return string.Create(CultureInfo.InvariantCulture, $"The oldest timestamp is {time:s}Z");
    }
}
