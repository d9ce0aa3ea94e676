using ActorBroker.Model;
using ActorBroker.Model.Services;

namespace ActorBroker.Services.Runtime;

/// <summary>Creates kinds of work whose units restart after an exception.</summary>
internal static class SupervisedWork
{
    public static WorkKind Create(
        string name, Func<string, CancellationToken, Task> run, Action<string, Exception> onFailure, TimeProvider time)
    {
        var supervisor = new Supervisor(new Backoff(250, 30_000), time);
        return new(name, SuperviseAsync, onFailure) { Time = time };

        Task SuperviseAsync(string unit, CancellationToken stop) =>
            supervisor.RunAsync(token => run(unit, token), failure => onFailure(unit, failure.Error), stop);
    }
}
