using System.Reflection;

namespace ActorBroker.Connect.Plugins;

/// <summary>Loads the plug-ins under <c>plugin.path</c>. A broken one is reported, and does not affect the others.</summary>
/// <param name="report">Takes a path and what is wrong with it.</param>
internal sealed class PluginPathScanner(Action<string, string> report)
{
    public List<PluginEntry> Found { get; } = [];

    /// <inheritdoc cref="PluginAssemblyScanner.Scan"/>
    public void Scan(string root) =>
        new PluginAssemblyScanner(typeof(Plugin).Assembly, "plugin.path", (type, _) => Inspect(type), report).Scan(root);

    private void Inspect(Type type)
    {
        if (!type.IsSubclassOf(typeof(Plugin)) || type.IsAbstract || type.ContainsGenericParameters)
        {
            return;
        }

        var attribute = type.GetCustomAttribute<PluginAttribute>();
        if (type.IsVisible || attribute is not null)
        {
            Add(type, attribute is null ? [type.FullName!] : [attribute.Name, .. attribute.Aliases]);
        }
    }

    private void Add(Type type, string[] names)
    {
        if (type.GetConstructor(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic, []) is null)
        {
            throw new NotSupportedException($"{type} needs a parameterless constructor.");
        }

        // An invalid options class fails here, instead of in a request.
        OptionsDefinition.OfPlugin(type);
        Found.Add(new(names, PluginEntry.KindOf(type), PluginEntry.VersionOf(type.Assembly), () => type) { IsExternal = true });
    }
}
