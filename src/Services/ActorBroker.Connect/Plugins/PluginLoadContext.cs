using System.Reflection;
using System.Runtime.Loader;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Plugins;

/// <summary>Gives a plug-in its own versions of its dependencies. Only the assemblies of its API come from the node.</summary>
internal sealed class PluginLoadContext(string directory, IEnumerable<string> assemblies, Assembly api) : AssemblyLoadContext(directory)
{
    /// <summary>The logging abstractions expose types of the third, so it cannot be loaded twice either.</summary>
    private readonly Assembly[] shared =
        [api, typeof(ILogger).Assembly, typeof(Microsoft.Extensions.DependencyInjection.IServiceCollection).Assembly];

    private readonly AssemblyDependencyResolver[] resolvers =
    [
        .. assemblies.OrderByDescending(static path => File.Exists(Path.ChangeExtension(path, ".deps.json")))
            .Select(static path => new AssemblyDependencyResolver(path)),
    ];

    protected override Assembly? Load(AssemblyName assemblyName) =>
        Array.Find(shared, assembly => assembly.GetName().Name == assemblyName.Name)
        ?? (Find(resolver => resolver.ResolveAssemblyToPath(assemblyName)) is { } path ? LoadFromAssemblyPath(path) : null);

    protected override nint LoadUnmanagedDll(string unmanagedDllName) =>
        Find(resolver => resolver.ResolveUnmanagedDllToPath(unmanagedDllName)) is { } path ? LoadUnmanagedDllFromPath(path) : 0;

    private string? Find(Func<AssemblyDependencyResolver, string?> resolve) => resolvers.Select(resolve).OfType<string>().FirstOrDefault();
}
