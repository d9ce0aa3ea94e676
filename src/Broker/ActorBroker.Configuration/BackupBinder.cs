using System.Text.RegularExpressions;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Checks the settings under <c>backup</c>.</summary>
internal static class BackupBinder
{
    public static void Check(SettingsReader read, BackupOptions options, TieringOptions tiering)
    {
        StoreBinder.Check(read, "backup", options.Store, options.S3, options.Azure);
        if (options.Store is null && options with { S3 = new(), Azure = new() } != new BackupOptions())
        {
            read.Warn("backup.store", "is not set, so the other backup settings have no effect and the cluster runs no backups.");
        }

        if (options.RefersToTieredSegments && !tiering.IsEnabled)
        {
            read.Add("backup.refer-to-tiered-segments", "needs tiering.store.");
        }

        if (options.MaxAgeMs > 0 && options.MaxAgeMs <= options.IntervalMs)
        {
            read.Add("backup.max-age", $"must exceed backup.interval ({options.IntervalMs} ms).");
        }

        if (options.Exclude is { } pattern)
        {
            CheckPattern(read, pattern);
        }
    }

    private static void CheckPattern(SettingsReader read, string pattern)
    {
        try
        {
            _ = new Regex(pattern, RegexOptions.NonBacktracking);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            read.Add("backup.exclude", $"expected a regular expression, such as \"scratch-.*\". {error.Message}");
        }
    }
}
