using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Streams;

/// <summary>Finds the parts of a type that its JSON contract does not restore.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member whose metadata is trimmed is not checked.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member whose metadata is trimmed is not checked.")]
internal static class TypeFields
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, PropertyInfo?> Comparers = new();

    public static bool IsFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft" && !type.IsArray;

    public static bool IsCollection(Type type) =>
        type.IsArray || type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;

    /// <summary>Returns the instance fields of a type and of its base types.</summary>
    public static IEnumerable<FieldInfo> Of(Type? type) => type is null ? [] : type.GetFields(Declared).Concat(Of(type.BaseType));

    /// <summary>Returns the fields that deserialization does not set, except those that the application has excluded.</summary>
    public static IEnumerable<FieldInfo> UnrestoredOf(JsonTypeInfo type)
    {
        var members = type.Properties.ToLookup(static member => Simplify((member.AttributeProvider as MemberInfo)?.Name ?? member.Name));
        foreach (var field in Of(type.Type).Where(static field => !IsExcluded(field)))
        {
            var name = Simplify(field.Name);
            var property = Array.Find(field.DeclaringType!.GetProperties(Declared), property => Simplify(property.Name) == name);
            var isRemoved = property?.GetMethod?.IsPublic == true && !members.Contains(name) && type.Kind == JsonTypeInfoKind.Object;
            if (!isRemoved && (property is null || !IsExcluded(property)) && !members[name].Any(IsRestored))
            {
                yield return field;
            }
        }
    }

    /// <summary>Returns the names of the public members that a derived type adds to the contract of its declared type.</summary>
    public static string[] AddedBy(Type derived, JsonTypeInfo declared) =>
    [
        .. PublicMembersOf(derived).Except(PublicMembersOf(declared.Type))
            .Except(declared.Properties.Select(static member => (member.AttributeProvider as MemberInfo)?.Name ?? member.Name),
                StringComparer.OrdinalIgnoreCase),
    ];

    public static bool IsRestored(JsonPropertyInfo member) => member.Get is not null
        && (member.Set is not null || member.AssociatedParameter is not null
            || (member.ObjectCreationHandling ?? member.Options.PreferredObjectCreationHandling) == JsonObjectCreationHandling.Populate
            && !member.PropertyType.IsValueType && member.PropertyType != typeof(string));

    /// <summary>Returns the property with the comparer of a set or dictionary, if the type has one.</summary>
    [DynamicDependency("get_Comparer", typeof(HashSet<>))]
    [DynamicDependency("get_Comparer", typeof(SortedSet<>))]
    [DynamicDependency("get_Comparer", typeof(Dictionary<,>))]
    [DynamicDependency("get_Comparer", typeof(SortedDictionary<,>))]
    [DynamicDependency("get_KeyComparer", typeof(ImmutableHashSet<>))]
    [DynamicDependency("get_KeyComparer", typeof(ImmutableDictionary<,>))]
    public static PropertyInfo? ComparerOf(Type type) => Comparers.GetOrAdd(type, FindComparer);

    /// <summary>Returns the number of items in a collection of the framework, or null if it does not report one.</summary>
    public static object? CountOf(object collection) => collection switch
    {
        Array array => array.Length,
        System.Collections.IEnumerable items and not ValueType => items.Cast<object>().Count(),
        _ => collection.GetType().GetProperty("Count")?.GetValue(collection),
    };

    /// <summary>Returns a field's name in the source code: the compiler decorates the fields that it generates.</summary>
    public static string NameOf(FieldInfo field) => Undecorate(field.Name);

    /// <summary>Returns a type's name as C# spells it.</summary>
    public static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>"
        : type.Name;

    private static PropertyInfo? FindComparer(Type type) => Array.Find(
        type.GetProperties(BindingFlags.Instance | BindingFlags.Public),
        static property => property.Name is "Comparer" or "KeyComparer" && IsCollection(property.DeclaringType!));

    private static IEnumerable<string> PublicMembersOf(Type type) => type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
        .Where(static property => property.GetIndexParameters().Length == 0)
        .Concat<MemberInfo>(type.GetFields(BindingFlags.Instance | BindingFlags.Public))
        .Where(static member => !IsExcluded(member)).Select(static member => member.Name);

    private static bool IsExcluded(MemberInfo member) => member.IsDefined(typeof(NonSerializedAttribute))
        || member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting;

    private static string Undecorate(string name) => name is ['<', ..] && name.IndexOf('>') is > 1 and var end ? name[1..end] : name;

    /// <summary>Returns a name that is the same for a property and, by the usual conventions, its field.</summary>
    private static string Simplify(string name) =>
        Undecorate(name is ['m', '_', .. var rest] ? rest : name).Trim('_', '@').ToUpperInvariant();
}
