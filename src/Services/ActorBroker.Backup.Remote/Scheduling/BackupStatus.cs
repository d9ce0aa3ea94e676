using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Backup.Remote.Scheduling;

/// <summary>The outcome of the scheduled backups to one store, and what follows from it. See docs/formats/backup-store.md.</summary>
/// <param name="Since">When the schedule first used the store.</param>
internal sealed record BackupStatus(string Store, DateTimeOffset Since)
{
    /// <summary>A single failure is retried before it is reported, because a leader election can cause it.</summary>
    private const int MinReportedFailures = 2;

    private static readonly Backoff Retries = new(1000, 60_000);

    /// <summary>Gets the start of the last successful run.</summary>
    public DateTimeOffset? LastGoodAt { get; init; }

    /// <summary>Gets the end of the last run.</summary>
    public DateTimeOffset? LastRunAt { get; init; }

    /// <summary>Gets the number of runs that have failed since the last successful one.</summary>
    public int Failures { get; init; }

    /// <summary>Gets why the last run failed, or why its retention did.</summary>
    public string? Error { get; init; }

    /// <summary>Gets a value that identifies the write, for the conditional append.</summary>
    public Guid Token { get; init; }

    public static TimeSpan MaxAgeOf(BackupOptions options) =>
        TimeSpan.FromMilliseconds(options.MaxAgeMs > 0 ? options.MaxAgeMs : (2 * options.IntervalMs) + 3_600_000);

    public TimeSpan AgeAt(DateTimeOffset now) => TimeSpan.FromTicks(Math.Max(0, (now - (LastGoodAt ?? Since)).Ticks));

    public bool IsDue(DateTimeOffset now, BackupOptions options)
    {
        var interval = TimeSpan.FromMilliseconds(options.IntervalMs);
        var (last, wait) = Failures == 0 ? (LastGoodAt, interval) : (LastRunAt, new[] { interval, Retries.Delay(Failures) }.Min());

        // A time far in the future comes from a wrong clock, and must not suspend the schedule.
        return last is null || (now - last.Value).Duration() >= wait;
    }

    /// <summary>Returns what is wrong, without a full stop; null if the backups are healthy.</summary>
    /// <param name="isRunner">Whether this node runs the schedule. Other nodes report only a runner that has stopped reporting.</param>
    public string? FindProblem(DateTimeOffset now, BackupOptions options, bool isRunner)
    {
        var maxAge = MaxAgeOf(options);
        if (!isRunner && now - (LastRunAt ?? Since) <= maxAge)
        {
            return null;
        }

        var lastGood = LastGoodAt is { } time ? $"the last good backup is from {time:u}" : $"no backup has succeeded since {Since:u}";
        var (isStale, error) = (AgeAt(now) > maxAge, Error?.TrimEnd('.'));
        return Failures >= MinReportedFailures || (isStale && Failures > 0) ? $"{lastGood}, and {Failures} run(s) failed: {error}"
            : isStale ? $"{lastGood}, which exceeds backup.max-age. Check that every broker has the same backup settings"
            : Failures == 0 ? error
            : null;
    }
}

/// <summary>The status topic, whose last valid record is the status.</summary>
internal sealed record BackupStatusLog(LogTerm Term, long Position, BackupStatus? Status) : ITopicState<BackupStatusLog>
{
    public static StateRecord Encode(BackupStatus status, DateTimeOffset now) => new(
        "status"u8.ToArray(),
        JsonSerializer.SerializeToUtf8Bytes(status with { Token = Guid.NewGuid() }, BackupStatusJson.Default.BackupStatus),
        now.ToUnixTimeMilliseconds());

    public static StateEditor<BackupStatusLog> Edit(BackupStatusLog basis)
    {
        var status = basis.Status;
        return new(record => status = Decode(record.Value) ?? status, (position, _) => new(basis.Term, position, status));
    }

    public BackupStatusLog Restart(LogTerm term) => new(term, 0, null);

    private static BackupStatus? Decode(byte[]? value)
    {
        try
        {
            return value is null ? null : JsonSerializer.Deserialize(value, BackupStatusJson.Default.BackupStatus);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BackupStatus))]
internal sealed partial class BackupStatusJson : JsonSerializerContext;
