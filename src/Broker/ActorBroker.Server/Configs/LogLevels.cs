using ActorBroker.Model.Options;

namespace ActorBroker.Server.Configs;

/// <summary>
/// The levels of a node's loggers, which can be changed while it runs (KIP-412). Names form a tree by their dots: a logger without a level of its own has that of the next one above it. They last as long as the process.
/// Any thread.
/// </summary>
/// <param name="root">What loggers take that nobody has said anything about.</param>
public sealed class LogLevels(LogSeverity root)
{
    /// <summary>What is above all loggers.</summary>
    public const string Root = "root";

    private readonly Lock gate = new();
    private readonly SortedDictionary<string, Logger> loggers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LogSeverity> own = [];
    private LogSeverity root = root;

    /// <summary>Called after levels have changed.</summary>
    public event Action? Changed;

    /// <summary>All loggers that there are, and what is above them, with the least important events that they take.</summary>
    public IReadOnlyList<KeyValuePair<string, LogSeverity>> All
    {
        get
        {
            lock (gate)
            {
                return [new(Root, root), .. loggers.Select(static logger => KeyValuePair.Create(logger.Key, logger.Value.Level))];
            }
        }
    }

    /// <summary>The logger of a name; it is known from then on.</summary>
    public Logger Of(string name)
    {
        lock (gate)
        {
            if (!loggers.TryGetValue(name, out var logger))
            {
                loggers.Add(name, logger = new Logger { Level = LevelOf(name) });
            }

            return logger;
        }
    }

    /// <summary>Sets a level, or takes back what was set.</summary>
    /// <param name="name">Of a logger that there is, or <see cref="Root"/>, which always has one.</param>
    public void Set(string name, LogSeverity? level)
    {
        lock (gate)
        {
            if (name == Root)
            {
                root = level ?? throw new ArgumentNullException(nameof(level));
            }
            else if (level is { } known)
            {
                own[name] = known;
            }
            else
            {
                own.Remove(name);
            }

            foreach (var (each, logger) in loggers)
            {
                logger.Level = LevelOf(each);
            }
        }

        Changed?.Invoke();
    }

    private LogSeverity LevelOf(string name)
    {
        for (var above = name; above.Length > 0; above = above[..Math.Max(above.LastIndexOf('.'), 0)])
        {
            if (own.TryGetValue(above, out var level))
            {
                return level;
            }
        }

        return root;
    }

    /// <summary>Asked for each line: one read.</summary>
    public sealed class Logger
    {
        private volatile LogSeverity level;

        /// <summary>The least important events that it takes.</summary>
        public LogSeverity Level
        {
            get => level;
            internal set => level = value;
        }
    }
}
