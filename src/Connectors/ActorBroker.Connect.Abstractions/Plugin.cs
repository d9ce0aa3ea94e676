namespace ActorBroker.Connect;

/// <summary>
/// A connector, transform, predicate or converter. It needs a parameterless constructor. The worker creates a separate
/// instance for each task and for each validation, and disposes of it afterwards.
/// </summary>
public abstract class Plugin : IAsyncDisposable
{
    private const string NotConfigured = "A plug-in has no options or context in its constructor. Override Configure instead.";

    private PluginContext? boundContext;
    private object? options;

    private protected Plugin()
    {
    }

    /// <summary>What the worker provides to the plug-in.</summary>
    public PluginContext Context => boundContext ?? throw new InvalidOperationException(NotConfigured);

    private protected object BoundOptions => options ?? throw new InvalidOperationException(NotConfigured);

    /// <summary>Releases what the instance holds, also after a failure. It must not write buffered records.</summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }

    /// <summary>Runs once, after the options are bound. Check settings against each other here, without connecting to anything.</summary>
    /// <exception cref="PluginSettingsException">The settings are invalid.</exception>
    protected virtual void Configure()
    {
    }

    /// <summary>Binds the options and configures the plug-in. The settings exclude the worker's own, and have no prefix.</summary>
    /// <exception cref="PluginSettingsException">A setting is missing, invalid or rejected.</exception>
    internal void Initialize(IReadOnlyDictionary<string, string?> settings, PluginContext context, bool toleratesUnknown = false)
    {
        options = OptionsDefinition.OfPlugin(GetType()).Bind(settings, context.OnSettingWarning, toleratesUnknown);
        boundContext = context;
        Configure();
    }
}
