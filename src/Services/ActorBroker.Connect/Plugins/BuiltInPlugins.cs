using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace ActorBroker.Connect.Plugins;

/// <summary>Lists the plug-ins that ship with the worker from their assemblies' metadata, so that listing them loads nothing.</summary>
internal static class BuiltInPlugins
{
    public static readonly string[] Assemblies =
    [
        "ActorBroker.Connect.Data", "ActorBroker.Connect.Serdes", "ActorBroker.Connectors.Files", "ActorBroker.Connectors.Http",
        "ActorBroker.Connectors.Jdbc", "ActorBroker.Connectors.Postgres", "ActorBroker.Connectors.Queues", "ActorBroker.Connectors.Storage",
        "ActorBroker.Connectors.Datagen", "ActorBroker.Connectors.Debezium", "ActorBroker.Connectors.Iceberg",
        "ActorBroker.Connectors.MongoDb", "ActorBroker.Connectors.MySql",
    ];

    public static IReadOnlyList<PluginEntry> All { get; } = [.. Assemblies.SelectMany(Scan)];

    private static IEnumerable<PluginEntry> Scan(string assembly)
    {
        // A test project has only the connector packages that it references.
        var path = Path.Combine(AppContext.BaseDirectory, assembly + ".dll");
        if (!File.Exists(path))
        {
            yield break;
        }

        using var image = new PEReader(File.OpenRead(path));
        var metadata = image.GetMetadataReader();
        var version = PluginEntry.VersionOf(typeof(BuiltInPlugins).Assembly);
        foreach (var type in metadata.TypeDefinitions.Select(metadata.GetTypeDefinition))
        {
            if (ReadNames(metadata, type) is { } names)
            {
                var typeName = FullName(metadata, type);
                Type Load() => Assembly.Load(assembly).GetType(typeName, throwOnError: true)!;
                yield return new(names, FindKind(metadata, type.BaseType) ?? PluginEntry.KindOf(Load()), version, Load);
            }
        }
    }

    private static string FullName(MetadataReader metadata, TypeDefinition type) => type.IsNested
        ? $"{FullName(metadata, metadata.GetTypeDefinition(type.GetDeclaringType()))}+{metadata.GetString(type.Name)}"
        : $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}";

    private static List<string>? ReadNames(MetadataReader metadata, TypeDefinition type)
    {
        foreach (var attribute in type.GetCustomAttributes().Select(metadata.GetCustomAttribute))
        {
            if (attribute.Constructor.Kind != HandleKind.MemberReference
                || NameOf(metadata, metadata.GetMemberReference((MemberReferenceHandle)attribute.Constructor).Parent)
                    != nameof(PluginAttribute))
            {
                continue;
            }

            // ECMA-335 II.23.3: a prolog of two bytes, then the constructor's arguments.
            var arguments = metadata.GetBlobReader(attribute.Value);
            arguments.ReadUInt16();
            List<string> names = [arguments.ReadSerializedString()!];
            for (var aliases = arguments.ReadInt32(); aliases > 0; aliases--)
            {
                names.Add(arguments.ReadSerializedString()!);
            }

            return names;
        }

        return null;
    }

    private static PluginKind? FindKind(MetadataReader metadata, EntityHandle type)
    {
        if (type.Kind == HandleKind.TypeSpecification)
        {
            // ECMA-335 II.23.2.14: GENERICINST, CLASS, then the generic type.
            var signature = metadata.GetBlobReader(metadata.GetTypeSpecification((TypeSpecificationHandle)type).Signature);
            signature.Offset = 2;
            type = signature.ReadTypeHandle();
        }

        return type.Kind == HandleKind.TypeDefinition
            ? FindKind(metadata, metadata.GetTypeDefinition((TypeDefinitionHandle)type).BaseType)
            : PluginEntry.KindOfBase(NameOf(metadata, type));
    }

    private static string NameOf(MetadataReader metadata, EntityHandle type) =>
        type.Kind == HandleKind.TypeReference ? metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)type).Name) : "";
}
