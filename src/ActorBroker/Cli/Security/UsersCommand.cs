using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model.Security;

namespace ActorBroker.Cli.Security;

/// <summary><c>users</c>: who can log in with a password (SCRAM).</summary>
internal sealed class UsersCommand(CommandContext context)
{
    private static readonly Dictionary<string, ScramMechanism> Mechanisms = new(StringComparer.OrdinalIgnoreCase)
    {
        ["SCRAM-SHA-256"] = ScramMechanism.Sha256,
        ["SCRAM-SHA-512"] = ScramMechanism.Sha512,
    };

    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> list = CommonOptions.Flag("--list", "List the users.");
    private readonly Option<bool> add = CommonOptions.Flag(
        "--add", "Add a user. Prompt for the password, or read it from the first line of standard input.");
    private readonly Option<bool> overwrite = CommonOptions.Flag("--overwrite", "With --add: set the password even if the user exists.");
    private readonly Option<bool> changePassword = CommonOptions.Flag(
        "--change-password", "Change a user's password for all of the user's mechanisms.");
    private readonly Option<bool> remove = CommonOptions.Flag(
        "--remove", "Remove a user. Authenticated connections stay open until their session expires.");
    private readonly Option<string?> user = CommonOptions.Text("--user", "name", "The user.");
    private readonly Option<string?> mechanism = CommonOptions.Text(
        "--mechanism",
        "name",
        "SCRAM-SHA-256 or SCRAM-SHA-512. Default: SCRAM-SHA-512 with --add, otherwise all of the user's mechanisms.");
    private readonly Option<int?> iterations = CommonOptions.Number(
        "--iterations",
        "The SCRAM iteration count. Higher values slow down both password guessing and client authentication. Default: "
        + $"{ScramCredential.LeastIterations}. Maximum: {ScramCredential.MostIterations}.");
    private readonly UserGrantOptions grants = new();
    private readonly Option<bool> yes = CommonOptions.Yes();
    private readonly Option<string?> passwordFile = CommonOptions.Text("--password-file", "file", "A file whose first line is the password.");

    public static Command Build(CommandContext context)
    {
        var self = new UsersCommand(context);
        var command = new Command("users", "List, add and remove SCRAM users, and change their passwords.")
        {
            self.list, self.add, self.overwrite, self.changePassword, self.remove, self.user, self.mechanism, self.iterations,
            self.passwordFile, self.yes, self.access, self.json,
        };
        Array.ForEach(self.grants.All, command.Add);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, list, add, changePassword, remove);
        var chosen = Mechanism(arguments);
        if (action != add && arguments.GetValue(overwrite))
        {
            throw CommandException.Usage("--overwrite requires --add.");
        }

        if (action != add && Array.Find(grants.All, option => arguments.GetResult(option) is { Implicit: false }) is { } grant)
        {
            throw CommandException.Usage($"{grant.Name} requires --add. For an existing user, run actorbroker acls add.");
        }

        if (action == list)
        {
            await using var reader = access.Admin(arguments);
            Show(await reader.Users.DescribeAsync(arguments.GetValue(user) is { } one ? [one] : null, cancellation), arguments.GetValue(json));
            return ExitCode.Ok;
        }

        var name = CommonOptions.Required(arguments, user);
        var acls = grants.Read(arguments, name);
        await using var admin = access.Admin(arguments);
        if (acls is [var first, ..])
        {
            // Without an authorizer or the permission for ACLs, this fails before the user exists.
            await admin.Acls.DescribeAsync(AclFilter.Of(first), cancellation);
        }

        var known = (await admin.Users.DescribeAsync([name], cancellation)).SingleOrDefault()?.Credentials ?? [];
        if (arguments.GetValue(overwrite) && known.Any(one => chosen is null || one.Mechanism == chosen))
        {
            action = changePassword;
        }

        var meant = Meant(action, name, chosen, [.. known.Select(static one => one.Mechanism)]);
        if (action == remove)
        {
            await context.ConfirmAsync($"Remove the password of {name} for {Names(meant)}?", arguments.GetValue(yes), cancellation);
            await new StoppedObjects(context, admin).WarnAsync(() => RemoveAsync(admin, name, meant, cancellation), cancellation);
            context.Done(
                meant.Length == known.Count ? $"Removed user {name}." : $"User {name} can no longer authenticate with {Names(meant)}.",
                new { User = name });
            return ExitCode.Ok;
        }

        var password = await PasswordInput.ReadAsync(context, arguments.GetValue(passwordFile), name, cancellation);
        foreach (var one in meant)
        {
            var before = known.Where(credential => credential.Mechanism == one).Select(static credential => credential.Iterations).FirstOrDefault(ScramCredential.LeastIterations);
            await admin.Users.SetPasswordAsync(name, password, one, arguments.GetValue(iterations) ?? before, cancellation);
        }

        foreach (var result in acls is [] ? [] : await admin.Acls.CreateAsync(acls, cancellation))
        {
            result.ThrowIfFailed();
        }

        var done = action == add ? $"Added user {name} for {Names(meant)}." : $"Changed the password of {name} for {Names(meant)}.";
        context.Done(acls is [] ? done : $"{done} Granted {acls.Length} permissions.", new { User = name });
        return ExitCode.Ok;
    }

    private static async Task<bool> RemoveAsync(KafkaAdmin admin, string name, ScramMechanism[] mechanisms, CancellationToken cancellation)
    {
        foreach (var one in mechanisms)
        {
            await admin.Users.RemovePasswordAsync(name, one, cancellation);
        }

        return true;
    }

    /// <summary>The mechanisms that an action is about.</summary>
    private ScramMechanism[] Meant(Option<bool> action, string name, ScramMechanism? chosen, ScramMechanism[] known)
    {
        if (action == add)
        {
            var added = chosen ?? ScramMechanism.Sha512;
            return known.Length == 0 || (chosen is not null && !known.Contains(added))
                ? [added]
                : throw new CommandException(
                    $"user {name} already exists for {Names(known)}. Use --change-password to set a new password.");
        }

        var meant = known.Where(one => chosen is null || one == chosen).ToArray();
        return meant.Length > 0 ? meant : throw new CommandException(known.Length == 0 ? $"there is no user {name}." : $"user {name} has a password for {Names(known)} only.");
    }

    private ScramMechanism? Mechanism(ParseResult arguments) =>
        arguments.GetValue(mechanism) is not { } text ? null
        : Mechanisms.TryGetValue(text, out var known) ? known
        : throw CommandException.Usage($"--mechanism: expected {string.Join(" or ", Mechanisms.Keys)}, found \"{text}\".");

    private void Show(IReadOnlyList<UserDescription> users, bool asJson)
    {
        var sorted = users.OrderBy(static user => user.Name, StringComparer.Ordinal).ToArray();
        if (asJson)
        {
            context.Json(sorted.Select(static user => new { user.Name, Credentials = user.Credentials.Select(static one => new { Mechanism = NameOf(one.Mechanism), one.Iterations }) }));
            return;
        }

        context.Table(
            ["USER", "MECHANISM", "#ITERATIONS"],
            sorted.SelectMany(static user => user.Credentials.Select(one => (string[])[user.Name, NameOf(one.Mechanism), one.Iterations.ToString(CultureInfo.InvariantCulture)])));
    }

    private static string Names(IEnumerable<ScramMechanism> mechanisms) => string.Join(" and ", mechanisms.Select(NameOf));

    private static string NameOf(ScramMechanism mechanism) => Mechanisms.First(known => known.Value == mechanism).Key;
}
