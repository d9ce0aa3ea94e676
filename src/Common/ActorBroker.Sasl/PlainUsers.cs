using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Sasl;

/// <summary>Names and passwords. They are kept as hashes of a key that this process has alone: all are equally long, so that comparing them says nothing about them.</summary>
public sealed class PlainUsers
{
    private readonly byte[] key = RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes);
    private readonly Dictionary<string, byte[]> users;
    private readonly byte[] nobodys = RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes);

    public PlainUsers(IEnumerable<KeyValuePair<string, string>> passwords) => users = passwords.ToDictionary(static user => user.Key, user => Hash(user.Value));

    /// <summary>Takes as long for a name that nobody has.</summary>
    public bool Has(string name, string password) => CryptographicOperations.FixedTimeEquals(Hash(password), users.GetValueOrDefault(name, nobodys));

    private byte[] Hash(string password) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(password));
}
