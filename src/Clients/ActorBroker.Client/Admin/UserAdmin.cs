using System.Security.Cryptography;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Sasl;

namespace ActorBroker.Client;

/// <summary>A user who can log in with a password.</summary>
/// <param name="Credentials">One for each mechanism that the user can log in with.</param>
public sealed record UserDescription(string Name, IReadOnlyList<PasswordCredential> Credentials);

/// <summary>What may be known of a stored password.</summary>
public readonly record struct PasswordCredential(ScramMechanism Mechanism, int Iterations);

/// <summary>Users with passwords, for SCRAM: <see cref="KafkaAdmin.Users"/>. Passwords never leave the client, only what is derived from them (RFC 5802).</summary>
public sealed class UserAdmin
{
    private const int SaltBytes = 24;

    private readonly ClusterClient cluster;

    internal UserAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>The users of these names that there are, or all.</summary>
    public async Task<IReadOnlyList<UserDescription>> DescribeAsync(IReadOnlyCollection<string>? names = null, CancellationToken cancellation = default)
    {
        // Empty stands for all, like null; but Kafka 4.3 never answers null to those who lack the right.
        var request = new DescribeUserScramCredentialsRequest { Users = [.. (names ?? []).Select(static name => new DescribeUserScramCredentialsRequest.UserName { Name = name })] };
        var response = await cluster.AtAnyAsync<DescribeUserScramCredentialsResponse>(request, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        var users = new List<UserDescription>();
        foreach (var user in response.Results.Where(static user => user.ErrorCode != ErrorCode.ResourceNotFound))
        {
            KafkaException.ThrowIf(user.ErrorCode, user.ErrorMessage);
            users.Add(new UserDescription(user.User, [.. user.CredentialInfos.Select(static one => new PasswordCredential((ScramMechanism)one.Mechanism, one.Iterations)).OrderBy(static one => one.Mechanism)]));
        }

        return users;
    }

    /// <summary>Gives a user a password for one mechanism, and makes the user if there is none.</summary>
    /// <param name="iterations">How much each guess at a stolen credential costs, and each login of the client.</param>
    /// <exception cref="KafkaException">The cluster refuses it.</exception>
    public Task SetPasswordAsync(
        string name, string password, ScramMechanism mechanism = ScramMechanism.Sha512, int iterations = ScramCredential.LeastIterations, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentException.ThrowIfNullOrEmpty(password);
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return AlterAsync(
            new AlterUserScramCredentialsRequest
            {
                Upsertions =
                [
                    new AlterUserScramCredentialsRequest.ScramCredentialUpsertion
                    {
                        Name = name,
                        Mechanism = (sbyte)mechanism,
                        Iterations = iterations,
                        Salt = salt,
                        SaltedPassword = ScramKeys.SaltPassword(mechanism, password, salt, iterations),
                    },
                ],
            },
            cancellation);
    }

    /// <summary>Takes the password for one mechanism from a user. A user without any is gone; ACLs and quotas stay.</summary>
    /// <exception cref="KafkaException">The cluster refuses it, or there is none: <see cref="ErrorCode.ResourceNotFound"/>.</exception>
    public Task RemovePasswordAsync(string name, ScramMechanism mechanism, CancellationToken cancellation = default) => AlterAsync(
        new AlterUserScramCredentialsRequest { Deletions = [new AlterUserScramCredentialsRequest.ScramCredentialDeletion { Name = name, Mechanism = (sbyte)mechanism }] }, cancellation);

    private async Task AlterAsync(AlterUserScramCredentialsRequest request, CancellationToken cancellation)
    {
        var response = await cluster.AtControllerAsync<AlterUserScramCredentialsResponse>(
            _ => request, static response => response.Results.Select(static result => result.ErrorCode), cancellation).ConfigureAwait(false);
        foreach (var result in response.Results)
        {
            KafkaException.ThrowIf(result.ErrorCode, $"user {result.User}: {(result.ErrorMessage is { Length: > 0 } reason ? reason : result.ErrorCode.Message())}");
        }
    }
}
