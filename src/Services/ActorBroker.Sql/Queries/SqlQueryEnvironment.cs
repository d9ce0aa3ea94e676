using ActorBroker.Client.Serdes;
using ActorBroker.Connect.Plugins;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.UserFunctions;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Sql.Queries;

/// <summary>What the queries of one node share.</summary>
internal sealed class SqlQueryEnvironment : IDisposable
{
    public SqlQueryEnvironment(ServiceContext context)
    {
        (Context, Limits) = (context, LimitsOf(context.Options.Sql, SqlLimits.Default with { Time = context.Time }));
        Logger = context.Loggers.CreateLogger(SqlServiceTrace.Category);
        Log = new(context, Logger);
        Groups = new(context, Logger);
        ProcessingLog = new(context, Logger);
        Stores = new(context, Log, Logger);
        Functions = Options.PluginPath is [] ? SqlFunctionRegistry.Default : LoadFunctions();
    }

    public ServiceContext Context { get; }

    public SqlOptions Options => Context.Options.Sql;

    public TimeProvider Time => Context.Time;

    public SqlLimits Limits { get; }

    public ILogger Logger { get; }

    public SqlCommandLog Log { get; }

    public SqlQueryGroups Groups { get; }

    public SqlProcessingLogWriter ProcessingLog { get; }

    public SqlStateStores Stores { get; }

    /// <summary>Gets the built-in functions and those under <c>sql.plugin-path</c>.</summary>
    public SqlFunctionRegistry Functions { get; }

    /// <summary>Gets the other live brokers and workers.</summary>
    public IEnumerable<int> Peers => Context.LiveBrokers.Union(Context.Node.LiveWorkers).Where(node => node != Context.NodeId);

    public string ApplicationIdOf(string queryId) => Inventory.QueryPrefixOf(Options) + queryId;

    public RecordCodec? RegistryOf(Caller caller) => NodeSchemaStore.CreateCodec(Context, caller, NodeSchemaStore.TaskRetries);

    public SqlTopologyOptions TopologyOptionsOf(Caller caller) => new(Limits) { Registry = RegistryOf(caller), Functions = Functions };

    public void Dispose()
    {
        Groups.Dispose();
        Log.Dispose();
    }

    public static SqlLimits LimitsOf(SqlOptions options, SqlLimits defaults) => defaults with
    {
        StatementSize = defaults.StatementSize with { Value = options.MaxStatementBytes },
        Nesting = defaults.Nesting with { Value = options.MaxNestingDepth },
        RegexTime = defaults.RegexTime with { Value = options.RegexTimeoutMs },
        ValueSize = defaults.ValueSize with { Value = options.MaxValueBytes },
        QueryMemory = defaults.QueryMemory with { Value = options.MaxQueryMemoryBytes },
        MaxReadAheadBytes = options.ReadAheadBytes,
        ResultRows = defaults.ResultRows with { Value = options.MaxResultRows },
        QueryTime = defaults.QueryTime with { Value = options.MaxQueryTimeMs },
        SpillSize = defaults.SpillSize with { Value = options.MaxSpillBytes },
        SpillDirectory = options.SpillDirectory,
        UnpacksRecords = options.UnpacksRecords,
        UsesStandardRules = options.UsesStandardRules,
    };

    private SqlFunctionRegistry LoadFunctions()
    {
        var found = new SqlUserFunctionSet(Report);
        var scanner = new PluginAssemblyScanner(typeof(UserFunctionAttribute).Assembly, "sql.plugin-path", found.Add, Report);
        foreach (var root in Options.PluginPath)
        {
            scanner.Scan(root);
        }

        return found.ToRegistry();

        void Report(string path, string reason) => SqlServiceTrace.FunctionsNotLoaded(Logger, path, reason);
    }
}
