using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Simulation.Exploration;

/// <summary>
/// Hashes all fields that are reachable from an object. It uses reflection, so a new field in a core is part of the
/// explored state without a change here. Delegates are skipped, and must not hold state.
/// </summary>
internal sealed class Fingerprint
{
    /// <summary>Differs from zero, which a nullable number can hold. References to objects seen before count up from it.</summary>
    private const long Null = long.MinValue;

    private static readonly ConcurrentDictionary<Type, Layout> Layouts = new();

    private readonly List<long> words = [];
    private readonly Dictionary<object, int> seen = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns 128 bits of the SHA-256 of the object's content.</summary>
    public UInt128 Of(object root)
    {
        words.Clear();
        seen.Clear();
        Add(root);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(words)), hash);
        return MemoryMarshal.Read<UInt128>(hash);
    }

    private void Add(object? value)
    {
        if (value is null or Delegate)
        {
            words.Add(Null);
            return;
        }

        var layout = Layouts.GetOrAdd(value.GetType(), Layout.Of);
        if (layout.IsNumber)
        {
            words.Add(value switch
            {
                ulong number => (long)number,
                float or double => BitConverter.DoubleToInt64Bits(((IConvertible)value).ToDouble(null)),
                _ => ((IConvertible)value).ToInt64(null),
            });
            return;
        }

        words.Add(layout.Id);
        if (layout.HasIdentity && !seen.TryAdd(value, seen.Count))
        {
            words.Add(Null + 1 + seen[value]);
        }
        else if (layout.IsCollection)
        {
            AddItems((IEnumerable)value);
        }
        else
        {
            foreach (var field in layout.Fields)
            {
                Add(field.GetValue(value));
            }
        }
    }

    private void AddItems(IEnumerable items)
    {
        var countAt = words.Count;
        words.Add(0);
        foreach (var item in items)
        {
            words[countAt]++;
            Add(item);
        }
    }

    /// <param name="IsCollection">Whether only the items count, and not the capacity or the version.</param>
    /// <param name="HasIdentity">Whether instances may be shared and changed, or be part of a cycle.</param>
    private sealed record Layout(long Id, bool IsNumber, bool IsCollection, bool HasIdentity, FieldInfo[] Fields)
    {
        private const BindingFlags Declared =
            BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

        public static Layout Of(Type type)
        {
            var isCollection = !type.IsValueType && type.IsAssignableTo(typeof(IEnumerable))
                && (type.IsArray || type.Namespace?.StartsWith("System", StringComparison.Ordinal) == true);
            var isRecord = type.GetMethod("<Clone>$") is not null;
            var fields = new List<FieldInfo>();
            for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
            {
                fields.AddRange(declaring.GetFields(Declared));
            }

            var hasIdentity = !type.IsValueType && !isCollection && !isRecord;
            return new Layout(type.TypeHandle.Value, type.IsPrimitive || type.IsEnum, isCollection, hasIdentity, [.. fields]);
        }
    }
}
