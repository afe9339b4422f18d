import io.argosy.test.ArgosyCluster;

/** Runs the programs whose classes it is given, one after the other, each with the address of one new cluster. */
public final class RunPrograms {

    public static void main(String[] programs) throws ReflectiveOperationException {
        try (ArgosyCluster cluster = ArgosyCluster.start()) {
            Object arguments = new String[] {cluster.endpoints()};
            for (String program : programs) {
                Class.forName(program).getMethod("main", String[].class).invoke(null, arguments);
            }
        }
    }
}
