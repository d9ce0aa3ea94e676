using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>Reports settings that do not do what their author expects. Event ids: 9210 to 9219.</summary>
internal static partial class PropertyWarnings
{
    private const int MaxPrinted = 1000;

    private static readonly HashSet<string> Printed = [];

    /// <summary>Logs a warning. Without a logger factory, writes it to standard error, once per process.</summary>
    public static void Report(ILoggerFactory? loggers, string property, string problem)
    {
        if (loggers is not null)
        {
            Log(loggers.CreateLogger(ClientTelemetry.Name), property, problem);
            return;
        }

        var line = $"warn: {ClientTelemetry.Name}: The setting {property} {problem}";
        lock (Printed)
        {
            if (Printed.Count < MaxPrinted && Printed.Add(line))
            {
                Console.Error.WriteLine(line);
            }
        }
    }

    /// <summary>Returns the warning for a setting in <see cref="ClientPropertyNames.WithoutEffect"/>.</summary>
    public static string NoEffect(string name) => "has no effect in this client. " + name switch
    {
        "batch.num.messages" => "Limit batches with batch.size.",
        "queue.buffering.max.messages" => "Limit the buffer with queue.buffering.max.kbytes.",
        "queued.min.messages" => "Limit prefetching with queued.max.messages.kbytes.",
        "debug" or "log_level" => "Configure the level of the logger factory instead.",
        "statistics.interval.ms" => $"Read the metrics of the meter {ClientTelemetry.Name} instead.",
        "enable.partition.eof" => "Compare the position with the partition's end offset instead.",
        "offset.store.method" or "offset.store.path" => "Offsets are always committed to the cluster.",
        "ssl.cipher.suites" or "ssl.curves.list" or "ssl.sigalgs.list" or "ssl.providers" => "The TLS policy of the OS applies.",
        "ssl.ca.certificate.stores" => "Without ssl.ca.location, the trust store of the OS applies.",
        _ => "Remove it.",
    };

    [LoggerMessage(9210, LogLevel.Warning, "The setting {Property} {Problem}", EventName = "SettingWarning")]
    private static partial void Log(ILogger logger, string property, string problem);
}
