using System.IO.Compression;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using ActorBroker.Harness;

namespace ActorBroker.Compatibility;

/// <summary>Checks that new infrastructure types are internal: a public type could never change again.</summary>
internal static class InfrastructureTypes
{
    /// <summary>Generated from Kafka's message schemas, which only grow.</summary>
    private static readonly string[] GeneratedNamespaces = ["ActorBroker.Protocol.Messages", "ActorBroker.Protocol.MetadataRecords"];

    public static IEnumerable<string> Check()
    {
        var userApi = Directory.EnumerateFiles(Path.Combine(Checkout.Root, "src"), "PublicAPI.*.txt", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines).ToList();
        using var archive = ZipFile.OpenRead(Path.Combine(Checkout.Root, ReleasedList.Folder, "assemblies.zip"));
        foreach (var entry in archive.Entries)
        {
            using var released = entry.Open();
            using var current = File.OpenRead(Path.Combine(AppContext.BaseDirectory, entry.Name));
            foreach (var type in PublicTypes(current).Except(PublicTypes(released)).Except(userApi))
            {
                yield return $"{entry.Name}: error AB0003: The new type {type} is public. Make it internal, and use InternalsVisibleTo.";
            }
        }
    }

    private static List<string> PublicTypes(Stream assembly)
    {
        using var copy = new MemoryStream();
        assembly.CopyTo(copy);
        copy.Position = 0;
        using var image = new PEReader(copy);
        var metadata = image.GetMetadataReader();
        return
        [
            .. from type in metadata.TypeDefinitions.Select(metadata.GetTypeDefinition)
               where (type.Attributes & TypeAttributes.VisibilityMask) == TypeAttributes.Public
               where !GeneratedNamespaces.Contains(metadata.GetString(type.Namespace))
               select $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}",
        ];
    }
}
