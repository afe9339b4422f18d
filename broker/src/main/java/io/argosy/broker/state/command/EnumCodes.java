package io.argosy.broker.state.command;

import java.util.function.ToIntFunction;

/** Finds enum constants by the codes with which they are stored. */
public final class EnumCodes {

    private EnumCodes() {}

    /**
     * Returns the constant that has the given code.
     *
     * @param what names the enum in the error message
     * @throws IllegalArgumentException if no constant has this code
     */
    public static <E> E find(E[] constants, ToIntFunction<E> codeOf, int code, String what) {
        for (E constant : constants) {
            if (codeOf.applyAsInt(constant) == code) {
                return constant;
            }
        }
        throw new IllegalArgumentException("unknown " + what + ": " + code);
    }
}
