using System.Reflection;

namespace ActorBroker.Connect.Plugins;

[Flags]
internal enum PluginKind
{
    Source = 1,
    Sink = 2,
    Connector = Source | Sink,
    Transformation = 4,
    Predicate = 8,
    Converter = 16,

    /// <summary>Every converter can be used for headers.</summary>
    HeaderConverter = 32,
}

/// <summary>An installed plug-in. Its assembly loads when its options or an instance are first needed.</summary>
internal sealed class PluginEntry(IReadOnlyList<string> names, PluginKind kind, string version, Func<Type> load)
{
    private readonly Lazy<Type> type = new(load);

    public string Name => Names[0];

    /// <summary>The full name, then its aliases.</summary>
    public IReadOnlyList<string> Names { get; } = names;

    public PluginKind Kind { get; } = kind;

    public string Version { get; } = version;

    /// <summary>Whether it comes from <c>plugin.path</c>.</summary>
    public bool IsExternal { get; init; }

    public OptionsDefinition Options => OptionsDefinition.OfPlugin(type.Value);

    /// <summary>The kind of the classes that derive from a base class of this name, with or without type arguments.</summary>
    public static PluginKind? KindOfBase(string name) => name.Split('`')[0] switch
    {
        nameof(SourceConnector) => PluginKind.Source,
        nameof(SinkConnector) => PluginKind.Sink,
        nameof(Transform) => PluginKind.Transformation,
        nameof(RecordPredicate) => PluginKind.Predicate,
        nameof(RecordConverter) => PluginKind.Converter,
        _ => null,
    };

    public static PluginKind KindOf(Type type) =>
        type.Assembly == typeof(Plugin).Assembly ? KindOfBase(type.Name)!.Value : KindOf(type.BaseType!);

    public static string VersionOf(Assembly assembly) =>
        assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]
        ?? assembly.GetName().Version!.ToString(3);

    /// <summary>Creates and configures an instance.</summary>
    /// <exception cref="PluginSettingsException">A setting is missing, invalid or rejected.</exception>
    public T Create<T>(IReadOnlyDictionary<string, string?> settings, PluginContext context)
        where T : Plugin
    {
        const BindingFlags Flags = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DoNotWrapExceptions;
        var plugin = (T)Activator.CreateInstance(type.Value, Flags, null, null, null)!;
        plugin.Initialize(settings, context, toleratesUnknown: true);
        return plugin;
    }

    /// <summary>Whether this is the simple name, with or without a suffix such as "Connector".</summary>
    public bool HasShortName(string name, bool includeAliases = true)
    {
        var suffix = (Kind & PluginKind.Connector) != 0 ? nameof(PluginKind.Connector) : Kind.ToString();
        return Names.Take(includeAliases ? Names.Count : 1).Select(static full => full[(full.LastIndexOf('.') + 1)..])
            .Any(simple => simple == name || simple == name + suffix);
    }
}
