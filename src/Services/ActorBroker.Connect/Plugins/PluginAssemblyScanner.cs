using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.Loader;

namespace ActorBroker.Connect.Plugins;

/// <summary>Loads the assemblies that use a plug-in API. A broken one is reported, and does not affect the others.</summary>
/// <param name="api">The assembly that plug-ins reference, and share with the node.</param>
/// <param name="setting">The setting that names the directories.</param>
/// <param name="inspect">Takes each type of a plug-in and the path of its assembly. It may throw.</param>
/// <param name="report">Takes a path and what is wrong with it.</param>
internal sealed class PluginAssemblyScanner(Assembly api, string setting, Action<Type, string> inspect, Action<string, string> report)
{
    private readonly AssemblyName apiName = api.GetName();

    /// <summary>Scans a directory and each of its subdirectories, with a load context for each.</summary>
    public void Scan(string root) => Guard(root, () =>
    {
        root = Path.GetFullPath(root);
        foreach (var directory in Directory.GetDirectories(root).Order(StringComparer.Ordinal).Prepend(root))
        {
            Guard(directory, () => ScanDirectory(directory));
        }
    });

    private void ScanDirectory(string directory)
    {
        var paths = new List<string>();
        foreach (var path in Directory.GetFiles(directory, "*.dll").Order(StringComparer.Ordinal))
        {
            Guard(path, () => paths.AddRange(UsesApi(path) ? [path] : []));
        }

        if (paths.Count > 0)
        {
            var context = new PluginLoadContext(directory, paths, api);
            paths.ForEach(path => Guard(path, () => ScanAssembly(path, context)));
        }
        else if (Directory.EnumerateFiles(directory, "*.jar").Any())
        {
            report(directory, "It holds a Java plug-in. Only built-in and .NET plug-ins can run in this worker.");
        }
    }

    private bool UsesApi(string path)
    {
        using var image = new PEReader(File.OpenRead(path));
        var name = Path.GetFileNameWithoutExtension(path);
        if (!image.HasMetadata || BuiltInPlugins.Assemblies.Contains(name) || name == typeof(PluginEntry).Assembly.GetName().Name)
        {
            return false;
        }

        var metadata = image.GetMetadataReader();
        return metadata.AssemblyReferences.Any(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name) == apiName.Name);
    }

    private void ScanAssembly(string path, PluginLoadContext context)
    {
        // A test that hosts the worker shares its connector's static state with it.
        var assembly = AssemblyLoadContext.Default.Assemblies.FirstOrDefault(loaded => !loaded.IsDynamic && loaded.Location == path)
            ?? context.LoadFromAssemblyPath(path);
        foreach (var type in assembly.GetTypes())
        {
            Guard(path, () => inspect(type, path));
        }
    }

    private void Guard(string path, Action action)
    {
        try
        {
            action();
        }
        catch (Exception error)
        {
            report(path, error switch
            {
                DirectoryNotFoundException => $"It is not a directory. Correct {setting}.",
                BadImageFormatException => "It is not a valid assembly. Copy it again.",
                ReflectionTypeLoadException { LoaderExceptions: [{ } first, ..] } =>
                    $"{first.Message.Trim()} Copy the whole output of dotnet publish, "
                    + $"built for {apiName.Name} {apiName.Version} or earlier.",
                _ => error.GetBaseException().Message,
            });
        }
    }
}
