using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Amqp.Management.Users;
using ActorBroker.Model.Security;

namespace ActorBroker.Amqp.Management.Imports;

/// <summary>Remembers which credentials a file's passwords yield, so that a restart need not derive each again.</summary>
/// <remarks>One slow hash covers a batch of users, so guessing from this cache is as slow as from a credential.</remarks>
internal sealed class PasswordReceipts : IDerivedPasswords
{
    private const int Batches = 64;
    private const int MinUsers = 4 * Batches;

    private static readonly string[] Fields = ["password", "password_hash", "hashing_algorithm"];

    private readonly ConcurrentDictionary<string, ExportedCredential?> derived = [];
    private readonly HashSet<string> covered = [];
    private readonly Dictionary<int, string> matching = [];
    private readonly ILookup<int, (string User, string Secret)> batches;
    private readonly string path;
    private readonly byte[] salt;

    private PasswordReceipts(string path, byte[] salt, IEnumerable<UserEntry> users)
    {
        (this.path, this.salt) = (path, salt);
        batches = users.ToLookup(
            static entry => Digest(entry.User)[0] % Batches,
            static entry => (entry.User, string.Join('\n', Fields.Select(field => entry.Fields[field]?.GetRawText()))));
    }

    /// <summary>Returns null for a file with few users.</summary>
    public static PasswordReceipts? Open(ServiceContext context, string source, List<UserEntry> entries, RabbitAccounts accounts)
    {
        if (entries.FindAll(static entry => entry.Section == "users") is not { Count: >= MinUsers } users)
        {
            return null;
        }

        var name = $"passwords-{Convert.ToHexStringLower(Digest(source), 0, 8)}.cache";
        var receipts = new PasswordReceipts(
            Path.Join(context.Options.Storage.DataDirs[0], name), Digest($"{context.ClusterId} {accounts.Mechanism}"), users);
        receipts.Match(accounts.FindCredential);
        return receipts;
    }

    public bool Covers(string user) => covered.Contains(user);

    public void Add(string user, ExportedCredential? credential) => derived[user] = credential;

    public void Save()
    {
        var lines = batches.Select(batch => matching.GetValueOrDefault(batch.Key) ?? ReceiptOf(batch, derived.GetValueOrDefault));
        try
        {
            File.WriteAllLines(path, lines);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The next start derives the credentials again.
        }
    }

    private static byte[] Digest(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));

    private void Match(Func<string, ExportedCredential?> findStored)
    {
        string[] saved;
        try
        {
            saved = File.ReadAllLines(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return;
        }

        Parallel.ForEach(batches, batch =>
        {
            var stored = batch.Select(static one => one.User).Distinct().ToDictionary(static user => user, findStored);
            if (ReceiptOf(batch, stored.GetValueOrDefault) is var receipt && saved.Contains(receipt))
            {
                lock (matching)
                {
                    matching[batch.Key] = receipt;
                    covered.UnionWith(stored.Keys.Where(user => stored[user] is not null));
                }
            }
        });
    }

    private string ReceiptOf(IEnumerable<(string User, string Secret)> batch, Func<string, ExportedCredential?> find)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (user, secret) in batch)
        {
            if (find(user) is { } found)
            {
                hash.AppendData(Digest($"{user}\n{secret}\n{found.Mechanism}"));
                hash.AppendData(found.Credential.StoredKey);
            }
        }

        return Convert.ToHexString(
            Rfc2898DeriveBytes.Pbkdf2(hash.GetHashAndReset(), salt, ScramCredential.LeastIterations, HashAlgorithmName.SHA512, 32));
    }
}
