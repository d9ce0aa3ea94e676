using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Model.Security;

/// <summary>Azure's rights of a shared access key. They narrow its principal's ACLs. The numbers are stored.</summary>
[Flags]
internal enum KeyRights
{
    None = 0,
    Send = 1,
    Listen = 2,
    Manage = Send | Listen | 4,
}

/// <summary>A key of Azure's SDKs. Both values are valid, so that clients can move from one to the other.</summary>
internal sealed record SharedAccessKey(string Name, Secret Primary, Secret? Secondary = null, KeyRights Rights = KeyRights.Manage)
{
    public static bool IsName(string name) =>
        name is not "" && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');

    /// <summary>Combines the names of rights, ignoring case. Returns null if there is none, or an unknown one.</summary>
    public static KeyRights? ParseRights(IEnumerable<string?> names)
    {
        var rights = names.Select(static name => Array.Find(
            Enum.GetValues<KeyRights>(), right => $"{right}".Equals(name?.Trim(), StringComparison.OrdinalIgnoreCase))).ToList();
        return rights is [] || rights.Contains(KeyRights.None) ? null : rights.Aggregate(static (all, one) => all | one);
    }

    /// <summary>Returns the value that a client's proof was made from; null if it is neither.</summary>
    /// <param name="prove">Computes the proof of a value; null if the proof is the value itself.</param>
    public Secret? Match(string proof, Func<string, string>? prove = null) => Array.Find(
        [Primary, Secondary], value => value is not null && AreEqual(prove?.Invoke(value.Value) ?? value.Value, proof));

    /// <summary>Returns whether a login with an earlier version of this key is still valid.</summary>
    public bool Continues(SharedAccessKey earlier, Secret value) =>
        Rights.HasFlag(earlier.Rights) && (Primary == value || Secondary == value);

    /// <summary>Compares hashes, so that the time reveals not even the length.</summary>
    private static bool AreEqual(string expected, string given) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(expected)), SHA256.HashData(Encoding.UTF8.GetBytes(given)));
}

/// <summary>Keys that can change while the node runs. Implementations are thread-safe.</summary>
internal interface IKeySource
{
    /// <summary>Occurs when there is a new <see cref="Problem"/>.</summary>
    event Action<string>? Failed;

    /// <summary>Gets why the last change could not be applied; null if it was.</summary>
    string? Problem { get; }

    IEnumerable<SharedAccessKey> All { get; }

    /// <summary>Returns the key with a name, ignoring case.</summary>
    SharedAccessKey? Find(string name);
}
