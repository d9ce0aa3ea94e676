using System.Collections.ObjectModel;
using System.Text.RegularExpressions;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>connect</c>.</summary>
internal static class ConnectBinder
{
    private const string Variables = "connect.providers.allowed-variables";

    public static ConnectOptions Bind(SettingsReader read)
    {
        var listener = Text(read, "connect.listener", "host:port", static text => text is null || HostPort.TryParse(text) is not null);
        var topics = new List<string>();
        return new ConnectOptions
        {
            Enabled = read.Bool("connect.enabled"),
            Listener = listener is null ? null : HostPort.TryParse(listener),
            GroupId = Text(read, "connect.group-id", "a name", static text => text is not null) ?? "",
            ConfigTopic = Topic(read, "connect.config-topic", topics),
            OffsetTopic = Topic(read, "connect.offset-topic", topics),
            StatusTopic = Topic(read, "connect.status-topic", topics),
            OffsetPartitions = read.Int("connect.offset-partitions"),
            StatusPartitions = read.Int("connect.status-partitions"),
            ReplicationFactor = (short)read.Int("connect.replication-factor"),
            OffsetFlushIntervalMs = read.Int("connect.offset-flush-interval"),
            OffsetFlushTimeoutMs = read.Int("connect.offset-flush-timeout"),
            TaskShutdownTimeoutMs = read.Int("connect.task-shutdown-timeout"),
            RestartBackoffMs = read.Int("connect.restart-backoff"),
            RestartBackoffMaxMs = read.Int("connect.restart-backoff-max"),
            RequestTimeoutMs = read.Int("connect.request-timeout"),
            ExactlyOnceSources = read.Bool("connect.exactly-once-sources"),
            TopicCreation = read.Bool("connect.topic-creation"),
            TopicTracking = read.Bool("connect.topic-tracking"),
            TopicTrackingReset = read.Bool("connect.topic-tracking-reset"),
            MemoryBudgetBytes = read.Number("connect.memory-budget"),
            MaxTasks = read.Int("connect.max-tasks"),
            Defaults = Pairs(
                read, "connect.defaults", "a converter, producer.*, consumer.* or admin.* setting as name=value",
                static (name, _) => ConnectOptions.IsDefault(name)),
            DefaultPrincipal = Text(
                read, "connect.default-principal", "a principal such as User:connect",
                static text => text is null || text.Split(':', 2) is [not "", not ""]),
            AmbientCredentials = read.Bool("connect.allow-ambient-credentials"),
            PluginPath = read.List("connect.plugin-path"),
            AllowedPaths = read.List("connect.allowed-paths"),
            ProviderPaths = read.List("connect.providers.allowed-paths"),
            ProviderVariables = Text(read, Variables, "a regular expression", static text => text is null || IsPattern(text)),
            ProviderAliases = Pairs(
                read, "connect.providers.aliases", "name=env, name=file or name=directory",
                static (_, kind) => kind is "env" or "file" or "directory"),
        };
    }

    public static string? Text(SettingsReader read, string key, string expected, Func<string?, bool> isValid)
    {
        var text = read.OptionalText(key);
        if (!isValid(text))
        {
            read.Add(key, $"expected {expected}, found \"{text}\".");
        }

        return text;
    }

    private static string Topic(SettingsReader read, string key, List<string> used)
    {
        var topic = Text(
            read, key, "a topic name that is not otherwise used and does not start with two underscores",
            name => name is not (null or "." or ".." or ['_', '_', ..] or { Length: > 249 }) && !used.Contains(name)
                && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-')) ?? "";
        used.Add(topic);
        return topic;
    }

    private static ReadOnlyDictionary<string, string> Pairs(
        SettingsReader read, string key, string expected, Func<string, string, bool> isValid)
    {
        var pairs = new Dictionary<string, string>();
        var number = 0;
        foreach (var item in read.List(key))
        {
            number++;
            if (item.Split('=', 2, StringSplitOptions.TrimEntries) is [not "" and var name, var value] && isValid(name, value))
            {
                pairs[name] = value;
            }
            else
            {
                read.Add(key, $"expected {expected} in item {number}.");
            }
        }

        return pairs.Count == 0 ? ReadOnlyDictionary<string, string>.Empty : pairs.AsReadOnly();
    }

    private static bool IsPattern(string text)
    {
        try
        {
            _ = new Regex(text, RegexOptions.None, TimeSpan.FromSeconds(1));
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
