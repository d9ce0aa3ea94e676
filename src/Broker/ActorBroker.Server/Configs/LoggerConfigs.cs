using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Configs;

/// <summary>The levels of loggers as settings of the resource type BROKER_LOGGER (KIP-412), in Kafka's words.</summary>
internal static class LoggerConfigs
{
    /// <summary>By their names, in the order in which Kafka lists them.</summary>
    private static readonly SortedDictionary<string, LogSeverity> Levels = new(StringComparer.Ordinal)
    {
        ["TRACE"] = LogSeverity.Trace,
        ["DEBUG"] = LogSeverity.Debug,
        ["INFO"] = LogSeverity.Info,
        ["WARN"] = LogSeverity.Warning,
        ["ERROR"] = LogSeverity.Error,
        ["FATAL"] = LogSeverity.Fatal,
    };

    public static IEnumerable<DescribedConfig> Describe(LogLevels levels) => levels.All.Select(static logger => new DescribedConfig(
        new ConfigDefinition(logger.Key, ConfigType.Unknown, null, "The minimum level of the events that this logger writes."),
        NameOf(logger.Value), ConfigSource.DynamicBrokerLogger, IsReadOnly: false, []));

    /// <summary>Makes all of the edits, or none.</summary>
    public static (ErrorCode Error, string? Message) Alter(LogLevels levels, ImmutableArray<ConfigEdit> edits, bool validateOnly)
    {
        var known = levels.All.Select(static logger => logger.Key).ToHashSet();
        foreach (var edit in edits)
        {
            if (Problem(known, edit) is { Error: not ErrorCode.None } problem)
            {
                return problem;
            }
        }

        foreach (var edit in validateOnly ? [] : edits)
        {
            levels.Set(edit.Name, edit.Operation == ConfigOperation.Delete ? null : Levels[edit.Value!]);
        }

        return (ErrorCode.None, null);
    }

    private static (ErrorCode Error, string? Message) Problem(HashSet<string> known, ConfigEdit edit) => edit.Operation switch
    {
        ConfigOperation.Set or ConfigOperation.Delete when !known.Contains(edit.Name) => (ErrorCode.InvalidConfig, $"Logger {edit.Name} does not exist!"),
        ConfigOperation.Delete when edit.Name == LogLevels.Root => (ErrorCode.InvalidRequest, "Removing the log level of the root logger is not allowed"),
        ConfigOperation.Set when edit.Value is null || !Levels.ContainsKey(edit.Value) => (ErrorCode.InvalidConfig,
            $"Cannot set the log level of {edit.Name} to {edit.Value} as it is not a supported log level. Valid log levels are {string.Join(", ", Levels.Keys)}"),
        ConfigOperation.Set or ConfigOperation.Delete => (ErrorCode.None, null),
        _ => (ErrorCode.InvalidRequest, $"{edit.Operation.ToString().ToUpperInvariant()} operation is not allowed for the BROKER_LOGGER resource"),
    };

    private static string NameOf(LogSeverity level) => Levels.FirstOrDefault(known => known.Value == level).Key ?? "OFF";
}
