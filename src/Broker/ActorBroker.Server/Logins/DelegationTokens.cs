using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Sasl;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Logins;

/// <summary>
/// The secrets of delegation tokens (KIP-48): nodes make them of a token's id and the key that they share, so that no secret is stored. In text form the secret is the password of a SCRAM login.
/// </summary>
public sealed class DelegationTokens(DelegationTokenOptions options, ClusterState cluster, TimeProvider time)
{
    /// <summary>So many more than there are tokens may be remembered before all is forgotten.</summary>
    private const int Slack = 100;

    private readonly byte[]? key = options.SecretKey is { } secret ? Encoding.UTF8.GetBytes(secret.Value) : null;
    private readonly ConcurrentDictionary<(string Id, ScramMechanism Mechanism), ScramCredential> credentials = [];
    private readonly Lock gate = new();
    private readonly Dictionary<string, string> idBySecret = [];
    private readonly HashSet<string> known = [];

    /// <summary>Whether the cluster has a key for tokens; without one there are none.</summary>
    public bool AreEnabled => key is not null;

    /// <summary>How long a new token may live at most, and how long until it is renewed.</summary>
    public DelegationTokenOptions Options => options;

    public long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <exception cref="InvalidOperationException">There is no key.</exception>
    public byte[] SecretOf(string id) =>
        HMACSHA512.HashData(key ?? throw new InvalidOperationException("no secret key is configured for delegation tokens"),
            Encoding.UTF8.GetBytes(id));

    /// <summary>The token of a secret, by what this node knows; null when there is none.</summary>
    public DelegationToken? Find(ReadOnlySpan<byte> secret)
    {
        var tokens = cluster.Image.Tokens;
        var text = Convert.ToBase64String(secret);
        lock (gate)
        {
            if (known.Count > (2 * tokens.Count) + Slack)
            {
                known.Clear();
                idBySecret.Clear();
            }

            if (!idBySecret.ContainsKey(text))
            {
                foreach (var id in tokens.Keys.Where(known.Add))
                {
                    idBySecret[Convert.ToBase64String(SecretOf(id))] = id;
                }
            }

            return idBySecret.TryGetValue(text, out var found) ? tokens.GetValueOrDefault(found) : null;
        }
    }

    /// <summary>What a login with the token is checked against. The first one costs a derivation of its password, the others nothing.</summary>
    /// <param name="looks">Salt and iterations, always the same for an id: other ones on each node would show strangers that there is such a token.</param>
    internal ScramUser? FindUser(ScramMechanism mechanism, string id, (byte[] Salt, int Iterations) looks)
    {
        if (!AreEnabled || !cluster.Image.Tokens.TryGetValue(id, out var token) || token.HasExpired(NowMs))
        {
            return null;
        }

        if (credentials.Count > (2 * 2 * cluster.Image.Tokens.Count) + Slack)
        {
            credentials.Clear();
        }

        var credential = credentials.GetOrAdd((id, mechanism), login => ScramKeys.CredentialOf(
            login.Mechanism, ScramKeys.SaltPassword(login.Mechanism, Convert.ToBase64String(SecretOf(login.Id)), looks.Salt, looks.Iterations), looks.Salt, looks.Iterations));
        var owner = Principal.Parse(token.Owner);
        return new ScramUser(credential, new SaslIdentity(owner.Name, token.ExpiresMs, IsByDelegationToken: true, owner.Type));
    }
}
